import { describe, expect, it, onTestFinished, vi } from "vitest";
import { local } from "../../src/adapters/memory/local-engine.js";
import { type AnyChannel, channel } from "../../src/channels/channel-definition.js";
import { Broadcast } from "../../src/channels/delivery/broadcast.js";
import { stop } from "../../src/shared/result.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { type FakeClient, startNodeOn, turn } from "../support/channels/node.js";

type Numbered = { n: number };
type Events = { new_msg: Numbered; typing: Numbered; welcome: Numbered };
type Received = [joinRef: string | null, ref: string | null, topic: string, event: string, payload: Numbered];

const room = channel<Events>().history("new_msg");

async function start(definition: AnyChannel) {
  // The channels of these tests need no assigns.
  const node = await startNodeOn(local(), socket().channel("room:*", definition as typeof room));
  onTestFinished(async () => {
    const stopped = node.core.stop();
    await turn();
    await node.clock.advance(10_000, turn);
    await stopped;
  });
  return node;
}

/** Joins as a client that resumes. Returns what it receives after the reply. */
async function resume(client: FakeClient, since: string): Promise<Received[]> {
  const [, ...messages] = [...(await client.join("room:1", "1", { since })), ...(await client.received())];
  return messages as Received[];
}

const eventsOf = (messages: readonly unknown[]): string[] =>
  (messages as Received[]).map(([, , , event, { n }]) => (n === undefined ? event : `${event} ${n}`));

describe("missed messages", () => {
  const welcoming = room.join((ch) => ch.afterJoin(() => ch.push("welcome", { n: 0 })));

  it.each([
    ["without intercept", welcoming],
    ["with intercept", welcoming.intercept("new_msg", (ch, message) => ch.push("new_msg", message))],
    [
      "with an asynchronous intercept",
      welcoming.intercept("new_msg", async (ch, message) => ch.push("new_msg", await message)),
    ],
  ])("precede what afterJoin sends, %s", async (_how, definition) => {
    const node = await start(definition);
    for (const n of [1, 2]) node.core.broadcast("room:1", "new_msg", { n });
    await turn();

    const events = eventsOf(await resume(await node.connect(), "-10"));
    expect(events.filter((event) => event !== "position")).toEqual([
      "history",
      "new_msg 1",
      "new_msg 2",
      "welcome 0",
    ]);
  });
});

describe("the position of a client", () => {
  it("does not go back after an intercepted event that is only ordered with the history", async () => {
    let release = (): void => {};
    const slow = new Promise<void>((resolve) => {
      release = resolve;
    });
    const node = await start(
      room
        .join(() => {})
        .intercept("typing", async (ch, message) => {
          await slow;
          ch.push("typing", message);
        }),
    );
    const client = await node.connect();
    await resume(client, "");

    await node.core.pubsub.history?.sendInOrder(Broadcast.of("room:1", "typing", { n: 1 }), "a");
    node.core.broadcast("room:1", "new_msg", { n: 2 });
    const early = await client.received();
    release();

    expect(eventsOf([...early, ...(await client.received())])).toEqual(["new_msg 2", "typing 1"]);
  });
});

describe("a broadcast of terminate", () => {
  it("is no repeat of the broadcast of the push that has stopped the channel", async () => {
    const node = await start(
      room
        .join(() => {})
        .on("last", (ch) => {
          ch.broadcast("new_msg", { n: 1 });
          return stop();
        })
        .terminate((ch) => ch.broadcast("new_msg", { n: 2 })),
    );
    const [leaving, staying] = [await node.connect(), await node.connect()];
    await resume(leaving, "");
    await resume(staying, "");

    leaving.send(["1", "once:a1", "room:1", "last", {}]);
    await turn();
    expect(eventsOf(await staying.received())).toEqual(["new_msg 1", "new_msg 2"]);
  });
});

it("two broadcasts of one push are both delivered, and neither again if the push is repeated", async () => {
  const node = await start(
    room
      .join(() => {})
      .on("twice", (ch) => {
        for (const n of [1, 2]) ch.broadcast("new_msg", { n });
      }),
  );
  const [sender, watcher] = [await node.connect(), await node.connect()];
  for (const client of [sender, watcher]) await resume(client, "");

  for (let time = 0; time < 2; time++) {
    sender.send(["1", "once:a1", "room:1", "twice", {}]);
    await turn();
  }
  expect(eventsOf(await watcher.received())).toEqual(["new_msg 1", "new_msg 2"]);
});

it("a handler that throws after a broadcast ends its channel, and the broadcast is stored and delivered", async () => {
  const reasons: string[] = [];
  const node = await start(
    room
      .join(() => {})
      .on("fail", (ch) => {
        ch.broadcast("new_msg", { n: 1 });
        throw new Error("after the broadcast");
      })
      .terminate((_ch, { kind }) => void reasons.push(kind)),
  );
  const [sender, watcher] = [await node.connect(), await node.connect()];
  for (const client of [sender, watcher]) await resume(client, "");

  sender.send(["1", "once:a1", "room:1", "fail", {}]);
  expect(await sender.received()).toEqual([
    ["1", "once:a1", "room:1", "phx_reply", { status: "error", response: { reason: "channel crashed" } }],
    ["1", "1", "room:1", "phx_error", { reason: "channel_crash" }],
  ]);
  expect(reasons).toEqual(["crashed"]);
  expect(eventsOf(await watcher.received())).toEqual(["new_msg 1"]);
  expect(eventsOf(await resume(sender, "-10"))).toEqual(["history", "new_msg 1"]);
});

it("a channel closes its topic in the history when it ends", async () => {
  const node = await start(room.join(() => {}));
  const { history } = node.core.pubsub;
  if (history === undefined) throw new Error("the node has a history");
  const close = vi.spyOn(history, "close");
  const client = await node.connect();
  await resume(client, "");
  expect(close).not.toHaveBeenCalled();

  client.hangUp();
  await turn();
  expect(close.mock.calls).toEqual([["room:1"]]);
});
