import { expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { startNode, turn } from "../support/channels/node.js";

/** A node whose clients each take `writeMs` for a write. */
async function setUp(count: number, writeMs: number) {
  const room = channel<{ file: { text: string } }>().join(() => {});
  const node = await startNode(socket().channel("room:*", room));

  let writes = 0;
  const write = () => {
    writes++;
    node.clock.skip(writeMs);
    return true;
  };
  for (let i = 0; i < count; i++) {
    const client = await node.connect();
    await client.join("room:1");
    Object.assign(client.sink, { write, writeAll: write });
  }

  const writesInTurn = async () => {
    writes = 0;
    await turn();
    return writes;
  };
  return {
    clock: node.clock,
    writesInTurn,
    broadcast: (text: string) => node.core.broadcast("room:1", "file", { text }),
  };
}

it("a large broadcast is written in turns that grow from 1 to 20 ms, also to few clients, and again after a pause", async () => {
  const { broadcast, writesInTurn } = await setUp(72, 1);

  for (let round = 0; round < 2; round++) {
    broadcast("x".repeat(1_000_000));
    const writes: number[] = [];
    for (let i = 0; i < 9; i++) writes.push(await writesInTurn());
    expect(writes).toEqual([1, 2, 4, 8, 16, 20, 20, 1, 0]);
  }
});

it.each([
  [8, [8, 16, 16]],
  [50, [20, 20]],
])("after %d ms of other work, the first slice is as long, up to 20 ms", async (workMs, expected) => {
  const { clock, broadcast, writesInTurn } = await setUp(40, 1);

  broadcast("x".repeat(1_000_000));
  clock.skip(workMs);
  for (const writes of expected) expect(await writesInTurn()).toBe(writes);
});

it("most clients get a burst in one write, although the rest of it arrives a turn after its first message", async () => {
  const { broadcast, writesInTurn } = await setUp(640, 0.01);

  broadcast("first");
  let writes = await writesInTurn();
  broadcast("second");
  for (let i = 0; i < 10; i++) writes += await writesInTurn();

  expect(writes).toBe(640 + 128);
});
