import { expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { startNode, turn } from "../support/channels/node.js";

it("a large broadcast is written in turns of about 20 ms, also to few clients", async () => {
  const room = channel<{ file: { text: string } }>().join(() => {});
  const node = await startNode(socket().channel("room:*", room));

  let written = 0;
  for (let i = 0; i < 5; i++) {
    const client = await node.connect();
    await client.join("room:1");
    client.sink.write = () => {
      written++;
      node.clock.skip(12);
      return true;
    };
  }

  node.core.broadcast("room:1", "file", { text: "x".repeat(1_000_000) });
  const afterEachTurn: number[] = [];
  while (written < 5) {
    await turn();
    afterEachTurn.push(written);
  }
  expect(afterEachTurn).toEqual([2, 4, 5]);
});
