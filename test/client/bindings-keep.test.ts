import { IDBFactory } from "fake-indexeddb";
import { createElement } from "react";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { effectScope } from "vue";
import { WebSocket } from "ws";
import { z } from "zod";
import {
  type ChannelAt,
  type ChannelOptions,
  type ChannelsOf,
  type Client,
  indexedDb,
} from "../../src/client.js";
import { channel, error, socket } from "../../src/index.js";
import * as react from "../../src/react.js";
import * as vue from "../../src/vue.js";
import { Profile } from "../support/browser/fake-profile.js";
import { openReactPage } from "../support/browser/react-page.js";
import { mountSvelte } from "../support/browser/svelte-page.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { tappedClient } from "../support/clients/tapped-client.js";
import { until } from "../support/wait.js";

const app = socket().channel(
  "counter",
  channel()
    .state(() => ({ count: 0 }))
    .join()
    .action("add", z.object({ by: z.number() }), ({ state }, { by }) => {
      if (by > 9) return error({ reason: "too much" });
      state.count += by;
      return undefined;
    }),
);
type Options = ChannelOptions<ChannelAt<ChannelsOf<typeof app>, "counter">>;

/** Each shows the count and the number of pending pushes. */
const frameworks: Record<
  string,
  (client: Client<typeof app>, options: Options) => Promise<{ readonly text: string }>
> = {
  async React(client, options) {
    const page = await openReactPage();
    onTestFinished(() => page.close());

    function Counter() {
      const counter = react.useChannel(client, "counter", {}, { ...options });
      return `${counter.state?.count} ${react.usePendingCount(counter)}`;
    }
    await page.render(createElement(Counter));
    return page;
  },

  async Vue(client, options) {
    const scope = effectScope();
    onTestFinished(() => scope.stop());

    const counter = scope.run(() => vue.useChannel(client, "counter", {}, options));
    const pending = counter && scope.run(() => vue.usePendingCount(counter));
    return {
      get text() {
        return `${counter?.state.value?.count} ${pending?.value}`;
      },
    };
  },

  async Svelte(client, options) {
    const page = await mountSvelte(
      `<script>
        import { useChannel, usePendingCount } from "simurgh/svelte";
        const { client, options } = $props();
        const counter = useChannel(client, "counter", {}, options);
        const pending = usePendingCount(counter);
      </script>
      {$counter.state?.count} {$pending}`,
      { client, options },
    );
    return page;
  },
};

const start = useEndpoints();
afterEach(() => void vi.unstubAllGlobals());

it.each(Object.keys(frameworks))("%s shows and sends what an earlier page has kept", async (name) => {
  vi.stubGlobal("indexedDB", new IDBFactory());
  const { port } = await start({ sockets: { "/socket": app } });
  const refused: number[] = [];
  const options: Options = {
    keep: indexedDb(),
    optimistic: { add: ({ count }, { by }) => ({ count: count + by }) },
    onRefused: ({ payload }) => refused.push(payload.by),
  };

  const first = tappedClient<typeof app>(port);
  const counter = first.client.channel("counter", options);
  await counter.join();
  first.up.hold();
  for (const by of [1, 10]) void counter.push("add", { by });
  first.client.disconnect();

  const second = tappedClient<typeof app>(port);
  second.up.hold();
  const page = await frameworks[name]?.(second.client, options);
  await until(() => page?.text === "11 2", "the kept changes");

  second.up.release();
  await until(() => page?.text === "1 0" && refused.length > 0, "the stored state");
  expect(refused).toEqual([10]);
});

it("the next useClient sends the kept actions of one that was unmounted", async () => {
  const { port } = await start({ sockets: { "/socket": app } });
  const page = await openReactPage();
  onTestFinished(() => page.close());
  const options: { keep?: ReturnType<typeof indexedDb> } = {};
  new Profile().openTab(() => {
    options.keep = indexedDb();
  });

  let isMuted = false;
  class transport extends WebSocket {
    override send(data: string): void {
      if (!isMuted) super.send(data);
    }
  }
  let add = (): Promise<unknown> => Promise.reject(new Error("not rendered"));
  function Counter() {
    const client = react.useClient<typeof app>(`ws://127.0.0.1:${port}/socket`, { transport });
    const counter = react.useChannel(client, "counter", {}, { ...options, onRefused() {} });
    add = () => counter.push("add", { by: 1 });
    return `${counter.state?.count}`;
  }
  await page.render(createElement(Counter));
  await until(() => page.text === "0", "the state");

  isMuted = true;
  const outcome = add().catch((error) => error.reason);
  await page.render(undefined);
  expect(await outcome).toBe("kept for later");

  isMuted = false;
  await page.render(createElement(Counter));
  await until(() => page.text === "1", "the action is sent");
});
