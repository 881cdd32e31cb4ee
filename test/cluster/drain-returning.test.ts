import { Readable } from "node:stream";
import { describe, expect, test } from "vitest";
import { socket } from "../../src/index.js";
import { type FakeClient, handshake, startNode, turn } from "../support/channels/node.js";

/** Drains a node. Each closed client reconnects, and every `nth` of them is sent to this node again. */
async function drainWithReturns(count: number, nth: number) {
  const { core, clock, connect } = await startNode(socket(), { longpoll: true });
  let clients: FakeClient[] = await Promise.all(Array.from({ length: count }, () => connect()));

  let isDone = false;
  void core.drain().then(() => {
    isDone = true;
  });

  let closes = 0;
  let tookMs = 0;
  for (; !isDone && tookMs < 40_000; tookMs += 100) {
    await clock.advance(100, turn);

    const closed = clients.filter(({ sink }) => sink.closing !== undefined);
    clients = clients.filter(({ sink }) => sink.closing === undefined);
    for (const _client of closed) {
      closes += 1;
      if (closes % nth === 0 && core.acceptsClients) clients.push(await connect());
    }
  }

  return { core, closes, tookMs };
}

describe("a drain whose clients return", () => {
  test.each([
    ["the only node", 300, 1],
    ["the only node, with many clients", 3_000, 1],
    ["one of two nodes that both get clients", 300, 2],
  ])("closes each about once, and ends within 4 s: %s", async (_name, count, nth) => {
    const { closes, tookMs } = await drainWithReturns(count, nth);

    expect(closes).toBeLessThanOrEqual(count + 100);
    expect(tookMs).toBeLessThan(4_000);
  });

  test("continues as usual if only a few return", async () => {
    const { core } = await drainWithReturns(300, 5);

    expect(core.acceptsClients).toBe(true);
  });

  test("opens no long-poll session", async () => {
    const { core } = await drainWithReturns(300, 1);
    const request = handshake({ transport: "longpoll", target: "/socket/longpoll?vsn=2.0.0" });

    const answer = await core.longPolls[0]?.answer(request, Readable.from([]));

    expect(answer).toMatchObject({ status: 503, body: '{"status":500}\n' });
  });

  test("accepts clients again when it is cancelled", async () => {
    const { core } = await drainWithReturns(300, 1);
    expect(core.acceptsClients).toBe(false);

    core.cancelDrain();

    expect(core.acceptsClients).toBe(true);
  });
});
