/** Which rooms make way when the memory store is full. */

import { describe, expect, it, vi } from "vitest";
import * as Y from "yjs";
import { type ChatState, withAnswers } from "../../src/ai.js";
import { REJOIN_PARAM, roomEvents } from "../../src/channels/protocol/room.js";
import { type AnyChannel, channel, error, memoryStore } from "../../src/index.js";
import { withDocument } from "../../src/yjs.js";
import { pass, passInLeaps, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

/** The store holds about 10 pages. */
const options = { rooms: { memoryBytesMax: 2_000_000 } };
const text = "x".repeat(100_000);
const firstState = () => ({ text, count: 0 });

const page = channel<{ seen: object }>()
  .state(firstState)
  .join()
  .timer("add", (room) => void room.state.count++)
  .action("add", (room) => void room.state.count++)
  .action("remove", (room) => void room.state.count--)
  .action("remind", (room) => room.after(3_600_000, "add"))
  .action("read", (room) => room.broadcast("seen", {}))
  .action("refuse", () => error({ reason: "no" }))
  .action("grow", (room) => {
    room.state.text += "more";
  })
  .action("end", (room) => room.end());

async function visit(node: RoomNode, topic: string, ...pushes: string[]): Promise<void> {
  const client = await node.join(topic, topic);
  for (const push of pushes) await client.ask(push);
  await client.ask("phx_leave");
  await pass(20);
}

/** Visits enough pages to fill the store. The pauses let the node close its own copies. */
async function crowd(node: RoomNode, name = "page"): Promise<void> {
  for (let index = 0; index < 16; index++) {
    await visit(node, `room:${name}${index}`);
    if (index % 2 === 1) await passInLeaps(12_000);
  }
}

async function exists(topic: string): Promise<boolean> {
  const [tag] = await (await cluster().open()).tags([topic]);
  return tag !== undefined;
}

describe("a full memory store", () => {
  const doc = new Y.Doc();
  doc.getText().insert(0, text.slice(25_000));
  const plain = channel<{ seen: object }>().state(firstState).join();

  const channels: Record<string, AnyChannel> = {
    "plain rooms": page,
    "rooms with an asynchronous initializer": channel()
      .state(async () => firstState())
      .join(),
    "rooms with idleMs": channel().state(firstState, { idleMs: 3_600_000 }).join(),
    "rooms whose members have left": plain
      .enter((room) => room.broadcast("seen", {}))
      .leave({ afterMs: 1 }, () => {}),
    "rooms whose timer has changed nothing": plain
      .timer("check", () => {})
      .enter((room) => room.after(5, "check"))
      .leave({ afterMs: 1 }, () => {}),
    documents: withDocument(
      channel().join(() => ({ canWrite: true })),
      { load: () => doc, save: () => {} },
    ),
    chats: withAnswers(
      channel()
        .state((): ChatState<never> & { text: string } => ({ messages: [], text }))
        .join(),
      { readUIMessageStream: vi.fn(), answer: vi.fn() },
    ),
  };

  it.each(Object.entries(channels))("drops the oldest of the visited %s", async (_name, room) => {
    const node = await cluster().start(room, options);
    await crowd(node);

    expect([await exists("room:page0"), await exists("room:page15")]).toEqual([false, true]);
    const { names } =
      (await (await cluster().open()).list?.({ prefix: "", cursor: undefined, limit: 999 })) ?? {};
    expect(names?.filter((name) => name.endsWith("room:page0"))).toEqual([]);
    expect(node.log).toEqual([]);
  });

  const call = (node: RoomNode, action: string, id?: string) =>
    settled(node.endpoint.room("room:1").call(action, {}, { id }));

  const histories: [string, (node: RoomNode) => Promise<unknown>, isKept: boolean][] = [
    ["an action has only read", (node) => visit(node, "room:1", "read"), false],
    ["an action has refused", (node) => visit(node, "room:1", "refuse"), false],
    ["the server has read", (node) => visit(node, "room:1").then(() => call(node, "read")), false],
    ["a client has changed", (node) => visit(node, "room:1", "add"), true],
    ["a client has changed back", (node) => visit(node, "room:1", "add", "remove"), true],
    ["has a timer", (node) => visit(node, "room:1", "remind"), true],
    ["a client has open", (node) => node.join("room:1"), true],
    ["a call has created", (node) => call(node, "read"), true],
    [
      "a call has created, and a client visited",
      (node) => call(node, "read").then(() => visit(node, "room:1")),
      true,
    ],
    ["a call has changed", (node) => visit(node, "room:1").then(() => call(node, "add")), true],
    [
      "the server subscribes to",
      (node) => visit(node, "room:1").then(() => node.endpoint.subscribe("room:1", () => {})),
      true,
    ],
    [
      "an operator has set",
      (node) =>
        visit(node, "room:1").then(() => settled(node.endpoint.storedRooms.set("room:1", { count: 1 }))),
      true,
    ],
    [
      "an operator has set, and a client visited",
      async (node) => {
        await visit(node, "room:1");
        await settled(node.endpoint.storedRooms.set("room:1", { count: 1 }));
        await visit(node, "room:1", "read");
      },
      true,
    ],
  ];

  it.each(histories)("decides about a room that %s", async (_name, prepare, isKept) => {
    const node = await cluster().start(page, options);
    await prepare(node);
    await crowd(node);

    expect(await exists("room:1")).toBe(isKept);
  });

  it.each([
    ["enter has changed", { afterMs: 1, isChanged: true }],
    ["waits for a member", { afterMs: 3_600_000, isChanged: false }],
  ])("keeps the rooms that %s, and then refuses new ones", async (_name, { afterMs, isChanged }) => {
    const room = plain
      .enter(({ state }) => {
        if (isChanged) state.count++;
      })
      .leave({ afterMs }, () => {});
    const node = await cluster().start(room, options);

    await expect(crowd(node)).rejects.toThrow("store full");
    expect(await exists("room:page0")).toBe(true);
  });

  it("keeps a room while the server may retry a call, and drops it afterwards", async () => {
    const node = await cluster().start(page, options);
    await visit(node, "room:1");
    await call(node, "read", "1");

    await crowd(node);
    expect(await exists("room:1")).toBe(true);
    await passInLeaps(80_000);
    await crowd(node, "later");
    expect(await exists("room:1")).toBe(false);
  });

  it("keeps a room that is open on another endpoint, until its client leaves", async () => {
    const shared = { ...options, store: memoryStore() };
    cluster().store = shared.store;
    const [node, other] = [await cluster().start(page, shared), await cluster().start(page, shared)];
    await visit(node, "room:1");
    const client = await other.join("room:1");

    await crowd(node);
    expect(await exists("room:1")).toBe(true);
    await client.ask("phx_leave");
    await crowd(node, "later");
    expect(await exists("room:1")).toBe(false);
  });

  it("lets a changed room grow, and joins that arrive together succeed", async () => {
    const node = await cluster().start(page, options);
    const client = await node.join("room:1");
    await crowd(node);

    expect((await client.ask("grow")).status).toBe("ok");
    const visitors = await Promise.all(
      ["a", "b", "c", "d"].map((name) => node.connect(`room:${name}`, name)),
    );
    const replies = await settled(Promise.all(visitors.map((visitor) => visitor.push("phx_join"))));
    expect(replies.map(({ status }) => status)).toEqual(Array(4).fill("ok"));
  });

  it("gives a returning client a new room, as after an idle end", async () => {
    const node = await cluster().start(page, options);
    const first = await node.join("room:1");
    const { epoch } = first.payloads("room_state")[0] ?? {};
    await first.ask("phx_leave");
    await crowd(node);

    const client = await node.join("room:1", "Ada", { [REJOIN_PARAM]: { epoch } });
    expect(client.payloads(roomEvents.lost)).toHaveLength(1);
    expect((await client.ask("add")).status).toBe("ok");
    expect(client.state).toEqual({ text, count: 1 });
  });
});
