import { createElement, StrictMode, useEffect } from "react";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { useChannel, useEventList, usePresence } from "../../src/react.js";
import { openReactPage, type ReactPage } from "../support/browser/react-page.js";
import { useLockedRooms } from "../support/clients/locked-rooms.js";
import { until } from "../support/wait.js";

describe("useChannel", () => {
  const open = useLockedRooms();
  let page: ReactPage;
  beforeEach(async () => {
    page = await openReactPage();
  });
  afterEach(() => page.close());

  it("waits for a topic, and leaves it when it becomes null again", async () => {
    const { client, endpoint, joins, say } = await open();
    say("hello");
    const Room = ({ topic }: { topic: "room:a" | null }) => {
      const room = useChannel(client, topic, { password: "right", since: "-1" });
      return `${room.status} ${useEventList(room, "said").length} ${usePresence(room).length}`;
    };
    const render = (topic: "room:a" | null) =>
      page.render(createElement(StrictMode, null, createElement(Room, { topic })));

    await render(null);
    expect(page.text).toBe("closed 0 0");

    await render("room:a");
    await until(() => page.text === "joined 1 1", "the page shows the room");

    await render(null);
    expect(page.text).toBe("closed 0 0");
    await until(() => endpoint.stats().channels === 0, "the topic is left");
    expect(joins).toEqual(["room:a right"]);
  });

  it("tries a corrected password with rejoin, also from the effect of a child, and never because of a render", async () => {
    const { client, joins } = await open();
    const Submit = ({ rejoin }: { rejoin: () => unknown }) => {
      useEffect(() => void rejoin(), [rejoin]);
      return null;
    };
    const Room = ({ password, isSubmitted = false }: { password: string; isSubmitted?: boolean }) => {
      const { status, error, rejoin } = useChannel(client, "room:a", {
        password,
        name: String(Math.random()),
      });
      return [error?.reason ?? status, isSubmitted && createElement(Submit, { rejoin, key: 1 })];
    };

    await page.render(createElement(Room, { password: "wrong" }));
    await until(() => page.text === "wrong password", "the page shows the refusal");

    await page.render(createElement(Room, { password: "righ" }));
    await page.render(createElement(Room, { password: "right", isSubmitted: true }));
    await until(() => page.text === "joined", "the page shows the room");
    expect(joins).toEqual(["room:a wrong", "room:a right"]);
  });

  it("shows the error of params that JSON cannot carry, and joins once they're corrected", async () => {
    const warn = vi.spyOn(console, "warn").mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    const { client } = await open();
    const Room = ({ place }: { place: number }) => {
      const params = { password: "right", place };
      const { status, error } = useChannel(client, "room:a", params);
      return error?.reason ?? status;
    };

    await page.render(createElement(Room, { place: Number.NaN }));
    await until(() => page.text.includes("params.place is NaN"), "the page shows the error");

    await page.render(createElement(Room, { place: 1 }));
    await until(() => page.text === "joined", "the page shows the room");
  });

  it("passes the timeout and the signal of a push", async () => {
    const { client } = await open();
    const controller = new AbortController();
    const pushes: Promise<unknown>[] = [];
    const Room = () => {
      const { push } = useChannel(client, "room:a", { password: "right" });
      useEffect(() => {
        pushes.push(push("hang", {}, { timeoutMs: 20 }), push("hang", {}, { signal: controller.signal }));
      }, [push]);
      return null;
    };
    await page.render(createElement(Room));

    await expect(pushes[0]).rejects.toMatchObject({ status: "timeout" });
    controller.abort(new Error("cancelled"));
    await expect(pushes[1]).rejects.toThrow("cancelled");
  });
});
