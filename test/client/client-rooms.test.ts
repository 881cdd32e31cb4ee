import { createElement, memo } from "react";
import { writable } from "svelte/store";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { effectScope, reactive, watch } from "vue";
import { WebSocket } from "ws";
import { z } from "zod";
import { bindChannel } from "../../src/bindings.js";
import { connect } from "../../src/client.js";
import { channel, createEndpoint, socket } from "../../src/index.js";
import { useChannel } from "../../src/react.js";
import { connect as connectInTest } from "../../src/testing/index.js";
import { useChannel as useVueChannel } from "../../src/vue.js";
import { openReactPage } from "../support/browser/react-page.js";
import { mountSvelte } from "../support/browser/svelte-page.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { unreliableStore } from "../support/stores/unreliable-store.js";
import { until } from "../support/wait.js";

const list = channel<{ cleared: object }>()
  .state(() => ({ items: [] as string[], settings: { title: "a list" }, secret: "hidden" }))
  .join(() => {})
  .view(({ items, settings }) => ({ items, settings }))
  .action("add", z.object({ item: z.string() }), (room, { item }) => ({ count: room.state.items.push(item) }))
  .action("clear", (room) => {
    room.state.items = [];
    room.broadcast("cleared", {});
  })
  .action("finish", (room) => {
    room.end();
    return { count: room.state.items.push("last") };
  })
  .internalAction("end", (room) => room.end());

const plain = channel<{ room_state: { seats: number }; room_diff: { seats: number } }>()
  .join(() => {})
  .on("look", (ch) => {
    ch.push("room_state", { seats: 1 });
    ch.push("room_diff", { seats: 2 });
    return {};
  });

const board = channel()
  .state(() => ({ cards: Array.from({ length: 200 }, (_, id) => ({ id, text: `card ${id}` })) }))
  .join(() => {})
  .action("move", ({ state: { cards } }) => void cards.splice(180, 0, ...cards.splice(20, 1)))
  .action("replace", ({ state: { cards } }) => {
    cards.unshift({ id: -1, text: "new" });
    cards.pop();
  });

const app = socket().channel("list:*", list).channel("plain:*", plain).channel("board:*", board);

describe("a client in a room", () => {
  const start = useEndpoints();

  async function open(timeoutMs = 8_000) {
    const { store, control } = unreliableStore();
    const { port, endpoint } = await start({ sockets: { "/socket": app }, store, rooms: { timeoutMs } });
    const wire = {
      received: [] as string[],
      sent: [] as string[],
      isDeaf: false,
      delaysRepetitions: false,
      cut: () => {},
    };

    const delayed: string[] = [];

    class Transport extends WebSocket {
      constructor(url: string) {
        super(url);
        wire.isDeaf = false;
        wire.cut = () => this.terminate();
      }

      override emit(event: string, ...values: unknown[]): boolean {
        if (event === "message" && wire.isDeaf) return false;
        if (event === "message") wire.received.push(String(values[0]));
        return super.emit(event, ...values);
      }

      override send(frame: string): void {
        wire.sent.push(frame);
        delayed.push(frame);

        // A delayed repetition arrives just before the next join.
        const isDelayed =
          wire.delaysRepetitions &&
          !frame.includes("phx_join") &&
          delayed.some((one) => one.includes('"late:'));
        if (!isDelayed) for (const one of delayed.splice(0)) super.send(one);
      }
    }

    const client = connect<typeof app>(`ws://127.0.0.1:${port}/socket`, { transport: Transport });
    onTestFinished(() => client.disconnect());

    const handle = client.channel("list:1");
    const seen: unknown[] = [];
    handle.onState(({ items }) => seen.push(items.join()));
    handle.on("room_gap", () => seen.push("gap"));

    const join = async () => {
      await handle.join();
      await until(() => handle.state !== undefined, "the first state");
    };
    const count = (frames: string[], event: string) =>
      frames.filter((frame) => JSON.parse(frame)[3] === event).length;
    return {
      client,
      endpoint,
      room: endpoint.room("list:1"),
      handle,
      seen,
      wire,
      store: control,
      join,
      count,
    };
  }

  it("has its view of the state, and then receives only the changes", async () => {
    const { handle, seen, wire, join, count } = await open();
    await join();
    const first = handle.state;

    await handle.push("add", { item: "a" });
    await handle.push("add", { item: "b" });

    expect(handle.state).toEqual({ items: ["a", "b"], settings: { title: "a list" } });
    expect(seen).toEqual(["", "a", "a,b"]);
    expect([count(wire.received, "room_state"), count(wire.received, "room_diff")]).toEqual([1, 2]);
    expect(handle.state?.settings).toBe(first?.settings);
    expect(() => handle.state?.items.reverse()).toThrow(TypeError);
  });

  it("gives the current state to a handle or a listener that comes later", async () => {
    const { client, handle, join } = await open();
    await join();
    await handle.push("add", { item: "a" });

    const later = client.channel("list:1");
    const seen: string[][] = [];
    later.onState(({ items }) => seen.push(items));
    await later.join();
    handle.onState(({ items }) => seen.push(items));

    expect(seen).toEqual([["a"], ["a"]]);
  });

  it("gets what has changed while the room had no clients", async () => {
    const { handle, room, seen, join } = await open();
    await join();
    handle.leave();

    await room.call("add", { item: "a" });
    await join();

    expect(seen).toEqual(["", "a"]);
  });

  it("repeats a push whose reply was lost, which counts once, and takes diffs again", async () => {
    const { handle, room, seen, wire, join, count } = await open();
    await join();

    wire.isDeaf = true;
    const reply = handle.push("add", { item: "a" });
    await until(async () => Object(await room.state()).items.length === 1, "the action has counted");
    wire.cut();

    expect(await reply).toEqual({ count: 1 });
    expect(await handle.push("add", { item: "b" })).toEqual({ count: 2 });
    expect(seen).toEqual(["", "a", "a,b"]);
    expect(count(wire.sent, "add")).toBe(3);
    expect([count(wire.received, "room_state"), count(wire.received, "room_diff")]).toEqual([2, 1]);
    expect(wire.sent.join()).not.toContain("since");
  });

  it("repeats an action with a long timeout after a minute, and it counts once", async () => {
    const { handle, wire, join, count } = await open();
    await join();

    wire.isDeaf = true;
    const reply = handle.push("add", { item: "a" }, { timeoutMs: 600_000 });
    const { now } = Date;
    const clock = vi.spyOn(Date, "now").mockImplementation(() => now() + 61_000);
    onTestFinished(() => clock.mockRestore());
    wire.cut();

    await expect(reply).resolves.toEqual({ count: 1 });
    expect(count(wire.sent, "add")).toBe(2);
  });

  it("gets the state after it was away, but not the broadcasts", async () => {
    const { handle, room, seen, wire, join } = await open();
    handle.on("cleared", () => seen.push("cleared"));
    await join();
    await handle.push("add", { item: "a" });

    wire.isDeaf = true;
    await room.call("clear");
    wire.cut();
    await until(() => seen.length > 2, "the state after the rejoin");

    // This action has no reply of its own.
    expect(await handle.push("clear")).toBeUndefined();
    expect(seen).toEqual(["", "a", "", "cleared"]);
  });

  it("tells the end of its room from other closes, without an error", async () => {
    const { client, handle, join } = await open();
    await join();
    handle.leave();
    expect(handle).toMatchObject({ status: "closed", hasEnded: false });

    const binding = bindChannel(client, "list:1");
    onTestFinished(binding.subscribe(() => {}));
    await join();
    await handle.push("finish");
    await until(() => handle.status === "closed", "the close");

    for (const view of [handle, binding.get()])
      expect(view).toMatchObject({ hasEnded: true, error: undefined });
    await expect(handle.push("clear")).rejects.toMatchObject({ reason: "room ended" });
  });

  it("stays out of the next room if its own has ended while it was away", async () => {
    const { handle, room, seen, wire, join } = await open();
    await join();

    wire.isDeaf = true;
    const counted = handle.push("finish");
    await until(async () => (await room.state()) === undefined, "the end");
    await room.call("add", { item: "next" });
    wire.cut();
    const sent = handle.push("add", { item: "sent" });
    await new Promise<void>((resolve) => handle.onStatus(resolve));
    const waiting = handle.push("clear");

    await expect(waiting).rejects.toMatchObject({ reason: "room ended" });
    await expect(sent).rejects.toMatchObject({ reason: "room ended" });
    expect(await counted).toEqual({ count: 1 });
    expect(handle).toMatchObject({ status: "closed", hasEnded: true, error: { code: "room_ended" } });
    expect(seen).toEqual(["", "last"]);

    await handle.rejoin();
    expect(await handle.push("add", { item: "new" })).toEqual({ count: 2 });
    expect(handle.hasEnded).toBe(false);
  });

  it("gets the first reply of an action whose repetition comes too late for the end", async () => {
    const { handle, room, seen, wire, join } = await open();
    await join();

    wire.isDeaf = true;
    const counted = handle.push("add", { item: "a" });
    await until(async () => Object(await room.state()).items.length === 1, "the action has counted");
    wire.delaysRepetitions = true;
    wire.cut();
    await until(() => seen.includes("a"), "the rejoin");
    await room.call("end");

    expect(await counted).toEqual({ count: 1 });
    await until(() => handle.hasEnded, "the end");
  });

  it("enters the next room without its waiting pushes, if the page asks for a join", async () => {
    const { handle, room, seen, wire, join } = await open();
    await join();
    await handle.push("add", { item: "a" });

    wire.isDeaf = true;
    await room.call("end");
    wire.cut();
    await new Promise<void>((resolve) => handle.onStatus(resolve));
    const waiting = handle.push("add", { item: "b" });
    await handle.rejoin();

    await expect(waiting).rejects.toMatchObject({ reason: "room ended" });
    await until(() => seen.includes("gap"), "the gap");
    expect(seen).toEqual(["", "a", "", "gap"]);
  });

  it.each(["board", "result"] as const)(
    "keeps all bindings in an ended room, until the %s rejoins",
    async (who) => {
      const { client, room } = await open();
      const page = { board: bindChannel(client, "list:1"), result: bindChannel(client, "list:1") };
      const events = page.board.eventList("cleared");
      onTestFinished(events.subscribe(() => {}));
      await page.board.push("clear");
      await page.board.push("finish");
      await until(() => page.board.get().hasEnded, "the end");

      let shown: object = {};
      onTestFinished(
        page.result.subscribe((value) => {
          shown = value;
        }),
      );
      expect(shown).toMatchObject({ hasEnded: true, state: { items: ["last"] } });
      await expect(page.result.push("clear")).rejects.toMatchObject({ reason: "room ended" });
      expect(await room.state()).toBeUndefined();

      await page[who].rejoin();
      await until(() => events.get().length === 0, "the list starts again");
      for (const binding of [page.board, page.result]) await binding.push("clear");

      await until(() => events.get().length === 2, "the events of the next room");
      expect(shown).toMatchObject({ status: "joined", hasEnded: false, state: { items: [] } });
    },
  );

  it("begins the next room for a binding that replaces all those of the ended one", async () => {
    const { client } = await open();
    const first = bindChannel(client, "list:1");
    const stop = first.subscribe(() => {});
    await first.push("finish");
    await until(() => first.get().hasEnded, "the end");

    stop();
    expect(await bindChannel(client, "list:1").push("add", { item: "a" })).toEqual({ count: 1 });
  });

  it("is refused in a topic with half of an emoji", async () => {
    const { client } = await open();
    await expect(client.channel("list:\ud83d").join()).rejects.toMatchObject({ reason: "unmatched topic" });
  });

  it("joins when the store is back", async () => {
    const { handle, store } = await open(200);
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    store.isAway = true;

    const joined = handle.join();
    await until(() => handle.error?.code === "store_unavailable", "the join has failed");
    expect(handle.status).toBe("errored");
    store.isAway = false;

    await joined;
  });

  it("repeats its pushes in order until the store is back", async () => {
    const { handle, wire, store, join, count } = await open(500);
    await join();
    store.isAway = true;

    const pushes = ["a", "b", "c"].map((item) => handle.push("add", { item }));
    await until(() => count(wire.sent, "add") >= 9, "the pushes are repeated twice", 10_000);
    store.isAway = false;

    expect(await Promise.all(pushes)).toEqual([{ count: 1 }, { count: 2 }, { count: 3 }]);
    expect(handle.state?.items).toEqual(["a", "b", "c"]);
  });

  it("has the server's state, also with half of an emoji", async () => {
    const { endpoint, handle, join } = await open();
    await join();

    for (const item of ["😀".slice(0, 1), "🥳".slice(0, 1)]) await handle.push("add", { item });
    expect(await endpoint.room("list:1").state()).toMatchObject({ items: handle.state?.items });
  });

  it("takes no broadcast for a change of the state", async () => {
    const { endpoint, handle, join } = await open();
    await join();

    endpoint.broadcast("list:1", "room_diff", { changes: [["set", ["items"], ["forged"]]], version: 9 });
    await handle.push("add", { item: "a" });

    expect(handle.state?.items).toEqual(["a"]);
  });

  it("leaves the events room_state and room_diff to a channel without state", async () => {
    const { client } = await open();
    const handle = client.channel("plain:1");
    const seats: number[] = [];
    handle.on("room_state", (payload) => seats.push(payload.seats));
    handle.on("room_diff", (payload) => seats.push(payload.seats));

    await handle.join();
    await handle.push("look");

    expect(seats).toEqual([1, 2]);
    expect(handle.state).toBeUndefined();
  });

  it("shows the state in a binding, in React and in Vue", async () => {
    const { client, room } = await open();
    const binding = bindChannel(client, "list:1");
    onTestFinished(binding.subscribe(() => {}));

    const scope = effectScope();
    const inVue = scope.run(() => useVueChannel(client, "list:1"));
    onTestFinished(() => scope.stop());

    const page = await openReactPage();
    onTestFinished(() => page.close());
    const List = () => `items: ${useChannel(client, "list:1").state?.items.join()}`;
    await page.render(createElement(List));

    await room.call("add", { item: "a" });

    await until(() => page.text === "items: a", "React shows the item");
    expect(binding.get().state?.items).toEqual(["a"]);
    // Vue wraps objects in proxies, which must not break on frozen ones.
    expect(reactive({ inVue }).inVue?.state?.items).toEqual(["a"]);
  });

  it("fires no Vue watcher of a part that is equal after a reconnect", async () => {
    const { client, room, wire, count } = await open();
    const scope = effectScope();
    onTestFinished(() => scope.stop());

    const fired: string[] = [];
    scope.run(() => {
      const { state } = useVueChannel(client, "list:1");
      for (const part of ["settings", "items"] as const) {
        watch(
          () => state.value?.[part],
          () => fired.push(part),
        );
      }
    });
    await until(() => fired.length === 2, "the first state");
    fired.length = 0;

    wire.isDeaf = true;
    await room.call("add", { item: "a" });
    wire.cut();
    await until(() => fired.includes("items"), "the state after the rejoin");

    expect(count(wire.received, "room_state")).toBe(2);
    expect(fired).toEqual(["items"]);
  });

  it.each([
    ["no row in React for a moved item", "move", []],
    ["one row in React for unshift with pop", "replace", ["new"]],
  ] as const)("renders %s", async (_what, action, expected) => {
    const { client, wire } = await open();
    const page = await openReactPage();
    onTestFinished(() => page.close());

    const rendered: string[] = [];
    const Row = memo(({ card }: { readonly card: { readonly text: string } }) => {
      rendered.push(card.text);
      return card.text;
    });
    function Board() {
      const { state } = useChannel(client, "board:1");
      return state?.cards.map((card) => createElement(Row, { key: card.id, card }));
    }

    await page.render(createElement(Board));
    const handle = client.channel("board:1");
    await handle.join();
    await until(() => page.text.endsWith("card 199"), "the board is shown");
    const before = page.text;
    rendered.length = 0;

    await handle.push(action);
    await until(() => page.text !== before, "the change is shown");

    expect(page.text).toBe(handle.state?.cards.map(({ text }) => text).join(""));
    expect(rendered).toEqual(expected);
    expect(wire.received.find((frame) => frame.includes('"room_diff"'))?.length).toBeLessThan(300);
  });

  it("shows the state in Svelte, and that of the next topic", async () => {
    const { client, room } = await open();
    const topic = writable("list:1");
    const page = await mountSvelte(
      `<script>
        import { useChannel } from "simurgh/svelte";

        const { client, topic } = $props();
        const list = useChannel(client, topic);
      </script>
      <p>{$list.topic} [{$list.state?.items.join() ?? "no state"}]</p>`,
      { client, topic },
    );
    await until(() => page.text === "list:1 []", "the first state is shown");

    await room.call("add", { item: "a" });
    await until(() => page.text === "list:1 [a]", "the change is shown");

    topic.set("list:2");
    await until(() => page.text.startsWith("list:2"), "the second topic is shown");
    expect(page.text).not.toBe("list:2 [a]");
    await until(() => page.text === "list:2 []", "the second list is shown");
  });

  it("never shows the state of the previous topic in React", async () => {
    const { client, room } = await open();
    await room.call("add", { item: "a" });
    const page = await openReactPage();
    onTestFinished(() => page.close());

    const rendered = new Set<string>();
    function List({ topic }: { readonly topic: `list:${string}` }) {
      const text = `${topic} ${useChannel(client, topic).state?.items.length}`;
      rendered.add(text);
      return text;
    }

    await page.render(createElement(List, { topic: "list:1" }));
    await until(() => page.text === "list:1 1", "the first list is shown");
    await page.render(createElement(List, { topic: "list:2" }));
    await until(() => page.text === "list:2 0", "the second list is shown");

    expect([...rendered]).toEqual(["list:1 undefined", "list:1 1", "list:2 undefined", "list:2 0"]);
  });
});

it("a channel of simurgh/testing has the latest state", async () => {
  const endpoint = createEndpoint({ sockets: { "/socket": app }, logger: false });
  onTestFinished(() => endpoint.stop());
  const handle = (await connectInTest(endpoint)).channel("list:1");
  await expect(handle.state()).rejects.toThrow("list:1 has sent no room_state");

  await handle.join();
  await handle.push("add", { item: "a" });

  expect((await handle.received("room_state")).map(({ state }) => state.items)).toEqual([[], ["a"]]);
  expect(await handle.state()).toEqual({ items: ["a"], settings: { title: "a list" } });
});
