import { createElement, StrictMode } from "react";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { effectScope } from "vue";
import { bindChannel } from "../../src/bindings.js";
import * as react from "../../src/react.js";
import * as vue from "../../src/vue.js";
import { openReactPage } from "../support/browser/react-page.js";
import { mountSvelte } from "../support/browser/svelte-page.js";
import { useLockedRooms } from "../support/clients/locked-rooms.js";
import { until } from "../support/wait.js";

type Client = Awaited<ReturnType<ReturnType<typeof useLockedRooms>>>["client"];

interface Listeners {
  onNotice(notice: object): void;
  onEvent(payload: object): void;
}

const params = { password: "right", since: "-5" };

/** Each page joins `room:a`, and listens to its notices and to the application's event `history`. */
const pages: Record<string, (client: Client, listeners: Listeners) => unknown> = {
  "a binding"(client, { onNotice, onEvent }) {
    const room = bindChannel(client, "room:a", params);
    onTestFinished(room.onHistory(onNotice));
    onTestFinished(room.on("history", onEvent));
  },

  async React(client, { onNotice, onEvent }) {
    function Room() {
      const room = react.useChannel(client, "room:a", params);
      react.useHistoryNotice(room, onNotice);
      react.useEvent(room, "history", onEvent);
      return null;
    }

    const page = await openReactPage();
    onTestFinished(() => page.close());
    await page.render(createElement(StrictMode, null, createElement(Room)));
  },

  Vue(client, { onNotice, onEvent }) {
    const scope = effectScope();
    onTestFinished(() => scope.stop());

    scope.run(() => {
      const room = vue.useChannel(client, "room:a", params);
      vue.useHistoryNotice(room, onNotice);
      vue.useEvent(room, "history", onEvent);
    });
  },

  Svelte: (client, listeners) =>
    mountSvelte(
      `<script>
        import { useChannel, useEvent, useHistoryNotice } from "simurgh/svelte";

        const { client, params, onNotice, onEvent } = $props();
        const room = useChannel(client, "room:a", params);
        useHistoryNotice(room, onNotice);
        useEvent(room, "history", onEvent);
      </script>`,
      { client, params, ...listeners },
    ),
};

describe("the notices of the history", () => {
  const open = useLockedRooms();

  it.each(Object.entries(pages))("reach %s, apart from its own event `history`", async (_name, openPage) => {
    const { client, endpoint, say } = await open();
    const warn = vi.spyOn(console, "warn");
    onTestFinished(() => warn.mockRestore());
    const notices: object[] = [];
    const events: object[] = [];
    say("old");

    await openPage(client, {
      onNotice: (notice) => notices.push(notice),
      onEvent: (payload) => events.push(payload),
    });
    await until(() => notices.length === 1, "the join has its notice");

    endpoint.broadcast("room:a", "history", { recovered: false });
    await until(() => events.length > 0, "the application's event has arrived");

    endpoint.disconnect("user");
    await until(() => notices.length === 2, "the rejoin has its notice");

    expect(notices).toEqual([
      { recovered: true, count: 1 },
      { recovered: true, count: 0 },
    ]);
    expect(events).toEqual([{ recovered: false }]);
    expect(warn).not.toHaveBeenCalled();
  });
});
