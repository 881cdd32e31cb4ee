import { createElement } from "react";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { effectScope } from "vue";
import { z } from "zod";
import { channel, error, socket } from "../../src/index.js";
import { useChannel } from "../../src/react.js";
import { useChannel as useVueChannel } from "../../src/vue.js";
import { openReactPage } from "../support/browser/react-page.js";
import { mountSvelte } from "../support/browser/svelte-page.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { nextStatus } from "../support/clients/next-status.js";
import { tappedClient } from "../support/clients/tapped-client.js";
import { deferred, until } from "../support/wait.js";

interface State {
  count: number;
  items: { text: string }[];
}

const plusOne = { optimistic: (state: State) => ({ ...state, count: state.count + 1 }) };

function createApp(gate: Promise<void>) {
  const counter = channel()
    .state(() => ({ count: 0, items: [{ text: "first" }], secret: 0 }))
    .join(() => {})
    .view(({ count, items }) => ({ count, items }))
    .action("one", ({ state }) => void state.count++)
    .action("hundred", ({ state }) => {
      state.count += 100;
    })
    .action("hidden", ({ state }) => void state.secret++)
    .action("refused", () => error({ reason: "no" }))
    .action("append", z.object({ text: z.string() }), ({ state }, item) => void state.items.push(item))
    .action("finish", (room) => {
      room.state.count++;
      room.end();
    })
    .on("slow", async (ch) => {
      await ch.call("one");
      await gate;
    });
  return socket().channel("counter", counter);
}

describe("an optimistic push", () => {
  const start = useEndpoints();

  async function open() {
    const gate = deferred();
    const app = createApp(gate.promise);
    const { port, endpoint } = await start({ sockets: { "/socket": app } });
    const tapped = tappedClient<typeof app>(port);

    const handle = tapped.client.channel("counter");
    const seen: number[] = [];
    handle.onState(({ count }) => seen.push(count));
    await handle.join();

    const shows = (count: number) => until(() => handle.state?.count === count, `the count ${count}`, 3_000);
    return { ...tapped, handle, seen, shows, gate, room: endpoint.room("counter") };
  }

  it("shows at once and counts once, alone or in a shared commit", async () => {
    const { handle, seen } = await open();

    await handle.push("one", {}, plusOne);
    const pushes = Array.from({ length: 9 }, () => handle.push("one", {}, plusOne));
    expect(handle.state?.count).toBe(10);

    await Promise.all(pushes);
    await handle.push("hundred");
    expect(seen).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 110]);
  });

  it("shows the changes of others while there is always a push under way", async () => {
    const { handle, seen, up, room, shows } = await open();
    up.hold();

    let oldest = handle.push("one", {}, plusOne);
    for (const count of [102, 203, 304]) {
      const next = handle.push("one", {}, plusOne);
      await room.call("hundred");
      await shows(count);

      up.releaseOne();
      await oldest;
      oldest = next;
    }
    expect(seen).toEqual([0, 1, 2, 102, 103, 203, 204, 304]);
  });

  it("counts once if a handler calls the action long before it replies", async () => {
    const { handle, seen, down, room, shows, gate } = await open();

    const pushed = handle.push("slow", {}, plusOne);
    expect(seen).toEqual([0, 1]);
    await until(() => down.count("room_diff"), "the action has counted");
    await room.call("hundred");
    await shows(101);
    gate.resolve();

    await pushed;
    expect(seen).toEqual([0, 1, 101]);
  });

  it.each(["refused", "hidden"] as const)("is taken back alone if the action is %s", async (event) => {
    const { handle, seen, up } = await open();
    up.hold('"one"');

    const pushed = handle.push(event, {}, plusOne);
    void handle.push("one", {}, plusOne);
    await pushed.catch(() => {});
    expect(seen).toEqual([0, 1, 2, 1]);
  });

  it("is taken back after a timeout or an abort, and shows again if it counts after all", async () => {
    const { handle, seen, up, shows } = await open();
    const controller = new AbortController();
    up.hold();

    await expect(handle.push("one", {}, { ...plusOne, timeoutMs: 1 })).rejects.toThrow("timeout");
    const aborted = handle.push("one", {}, { ...plusOne, signal: controller.signal });
    controller.abort();
    await expect(aborted).rejects.toThrow();
    void handle.push("one", {}, { ...plusOne, signal: controller.signal });
    expect(seen).toEqual([0, 1, 0, 1, 0]);

    up.release();
    await shows(2);
  });

  it("counts once through a reconnect, whether its reply was lost, it was lost itself, or it has waited", async () => {
    const { client, handle, seen, up, down, cut, room } = await open();
    down.hold();
    const pushes = [handle.push("one", {}, plusOne)];
    await until(() => down.count("room_diff"), "the first push has counted");

    up.hold();
    pushes.push(handle.push("one", {}, plusOne));
    await room.call("hundred");
    await until(() => down.count("room_diff") === 2, "the other change is on its way");
    client.onStatus(() => client.status === "connecting" && pushes.push(handle.push("one", {}, plusOne)));
    cut();
    await until(() => pushes.length === 3, "the client is offline");

    await Promise.all(pushes);
    expect(seen).toEqual([0, 1, 2, 3, 103]);
  });

  it.each(["before", "after"])("counts once if the server gets a rejoin %s it has replied", async (when) => {
    const { handle, seen, down } = await open();
    down.hold();

    const pushed = handle.push("one", {}, plusOne);
    if (when === "after") await until(() => down.count("room_diff"), "the push has counted");
    const joined = handle.rejoin();
    down.release();

    await Promise.all([pushed, joined]);
    await handle.push("hundred");
    expect(seen).toEqual([0, 1, 101]);
  });

  it("applies to the first state if it precedes the join", async () => {
    const { handle, seen } = await open();
    handle.leave();

    void handle.join();
    await handle.push("one", {}, plusOne);
    expect(seen).toEqual([0, 1]);
  });

  it.each(["online", "offline"])(
    "leaves the server's last state if the room ends while the client is %s",
    async (where) => {
      const { handle, seen, up, down, cut } = await open();
      up.hold('"one"');
      down.hold();

      const finished = handle.push("finish", {}, plusOne);
      void handle.push("one", {}, plusOne);
      await until(() => down.count("phx_close"), "the room has ended");
      if (where === "online") down.release();
      else cut();

      await finished;
      await until(() => handle.hasEnded, "the end");
      expect(seen).toEqual([0, 1, 2, 1]);
    },
  );

  it("is still sent if its updater throws, at once or for a later state", async () => {
    const { handle, seen, up, room, shows } = await open();
    const logged = vi.spyOn(console, "error").mockImplementation(() => {});
    onTestFinished(() => logged.mockRestore());
    const optimistic = (state: State) => {
      if (state.count >= 100) throw new Error("too high");
      return plusOne.optimistic(state);
    };
    up.hold();

    const pushed = handle.push("one", {}, { optimistic });
    await room.call("hundred");
    await shows(100);
    up.release();
    await pushed;
    await handle.push("one", {}, { optimistic });

    expect(seen).toEqual([0, 1, 100, 101, 102]);
    expect(logged).toHaveBeenCalledTimes(2);
  });

  it("keeps the objects of equal parts, and freezes none of the page's", async () => {
    const { handle, up, room, shows } = await open();
    const first = handle.state?.items[0];
    const item = { text: "second" };
    up.hold();

    const pushed = handle.push("append", item, {
      optimistic: (state) => ({ ...state, items: [...state.items, item] }),
    });
    const items = handle.state?.items;
    await room.call("hundred");
    await shows(100);
    up.release();
    await pushed;

    expect(handle.state?.items).toBe(items);
    expect(items?.[0]).toBe(first);
    expect([items?.[1], item].map(Object.isFrozen)).toEqual([true, false]);
  });

  it("can come from a listener, and later listeners do not go back", async () => {
    const { handle } = await open();
    const later: number[] = [];
    handle.onState(({ count }) => count === 100 && handle.push("one", {}, plusOne));
    handle.onState(({ count }) => later.push(count));

    await handle.push("hundred");
    expect([...new Set(later)]).toEqual([0, 101]);
  });

  it("works from React, Vue and Svelte, which all show it", async () => {
    const { client, handle, seen, up } = await open();
    up.hold();

    const scope = effectScope();
    onTestFinished(() => scope.stop());
    const inVue = scope.run(() => useVueChannel(client, "counter"));
    void inVue?.push("one", {}, plusOne);

    const inSvelte = await mountSvelte(
      `<script>
        import { useChannel } from "simurgh/svelte";

        const { client, plusOne } = $props();
        const counter = useChannel(client, "counter");
        counter.push("one", {}, plusOne);
      </script>
      <p>{$counter.state?.count}</p>`,
      { client, plusOne },
    );

    const inReact = await openReactPage();
    onTestFinished(() => inReact.close());
    let click = () => {};
    function Counter() {
      const { state, push } = useChannel(client, "counter");
      click = () => void push("one", {}, plusOne);
      return state?.count;
    }
    await inReact.render(createElement(Counter));
    click();

    await expect.poll(() => [inReact.text, inSvelte.text, inVue?.state.value?.count]).toEqual(["3", "3", 3]);
    up.release();
    await handle.push("hidden");
    expect(seen).toEqual([0, 1, 2, 3]);
  });
});

describe("a drag", () => {
  const start = useEndpoints();

  async function open() {
    const board = channel()
      .state(() => ({ places: {} as Record<string, number> }))
      .join()
      .action("move", z.object({ id: z.string(), x: z.number() }), ({ state }, { id, x }) => {
        if (x < 0) return error({ reason: "outside" });
        state.places[id] = x;
        return { x };
      });
    const app = socket().channel("board", board);
    const { port } = await start({ sockets: { "/socket": app } });
    const tapped = tappedClient<typeof app>(port);
    const handle = tapped.client.channel("board");
    await handle.join();

    const updater = { calls: 0 };
    function move(id: string, x: number, latest?: string) {
      const optimistic = ({ places }: { places: Record<string, number> }) => {
        updater.calls++;
        return { places: { ...places, [id]: x } };
      };
      return handle.push("move", { id, x }, { optimistic, latest });
    }

    async function goOffline(): Promise<void> {
      tapped.cut();
      tapped.up.hold();
      await nextStatus(handle, "errored");
    }

    const sentMoves = () =>
      tapped.up.frames
        .map((frame) => JSON.parse(frame))
        .flatMap((m) => (m[3] === "move" ? `${m[4].id}${m[4].x}` : []));
    return { ...tapped, handle, move, updater, goOffline, sentMoves };
  }

  it("shares a rebase among the replies that arrive together, and never shows an older place", async () => {
    const { handle, move, updater, down } = await open();
    down.hold();
    const pushes = Array.from({ length: 180 }, (_, x) => move("a", x));
    await until(() => down.count('"response":{"x"') === 180, "the replies");

    const shown: unknown[] = [];
    handle.onState(({ places }) => shown.push(places.a));
    updater.calls = 0;
    down.release();
    await Promise.all(pushes);

    expect(updater.calls).toBeLessThan(180);
    expect(new Set(shown)).toEqual(new Set([179]));
  });

  it("takes back a refused push before its caller goes on, however many others wait", async () => {
    const { handle, move, up } = await open();
    const refused = move("a", -1);
    up.hold();
    for (let x = 0; x < 50; x++) void move("b", x);
    const seen: unknown[] = [];
    handle.onState(({ places }) => seen.push(places));

    await expect(refused).rejects.toMatchObject({ reason: "outside" });
    expect(handle.state?.places).toEqual({ b: 49 });
    await until(() => seen.length === 2, "the listener has the state");
    expect(seen).toEqual([{ a: -1, b: 49 }, { b: 49 }]);
  });

  it("with `latest`, sends only the newest unsent push of each key, in the order of the calls", async () => {
    const { handle, move, goOffline, up, sentMoves } = await open();
    await goOffline();

    const pushes = [move("a", 1, "a"), move("b", 1, "b"), move("c", 1), move("c", 2), move("a", 2, "a")];
    expect(handle.state?.places).toEqual({ a: 2, b: 1, c: 2 });
    up.release();

    expect(await Promise.all(pushes)).toEqual([{ x: 2 }, { x: 1 }, { x: 1 }, { x: 2 }, { x: 2 }]);
    expect(sentMoves()).toEqual(["b1", "c1", "c2", "a2"]);
    // With a promise for each, a long outage would keep all replaced pushes in memory.
    expect(pushes[4]).toBe(pushes[0]);
  });

  it("with `latest`, never replaces a push that has been sent", async () => {
    const { move, goOffline, up, sentMoves } = await open();
    up.hold();
    const sent = move("a", 1, "a");
    await goOffline();

    const next = move("a", 2, "a");
    up.release();

    expect(await Promise.all([sent, next])).toEqual([{ x: 1 }, { x: 2 }]);
    expect(sentMoves()).toEqual(["a1", "a1", "a2"]);
  });

  it("with `latest`, a replaced push fails with its successor, but an aborted one replaces nothing", async () => {
    const { handle, move, goOffline, up } = await open();
    await goOffline();

    const pushes = [move("a", 1, "a"), move("a", -1, "a"), move("b", 1, "b")];
    void handle.push("move", { id: "b", x: 2 }, { latest: "b", signal: AbortSignal.abort() });
    up.release();

    const outcomes = await Promise.allSettled(pushes);
    expect(outcomes.map(({ status }) => status)).toEqual(["rejected", "rejected", "fulfilled"]);
    expect(handle.state?.places).toEqual({ b: 1 });
  });
});
