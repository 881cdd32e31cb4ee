import { expect, test } from "vitest";
import { channel, socket } from "../../src/index.js";
import { startNode } from "../support/channels/node.js";

test("megabytes of broadcasts do not wait for the end of the turn, where no limit counts them", async () => {
  const room = channel().join(() => {});
  const { core, connect } = await startNode(socket().channel("room:*", room));
  const client = await connect();
  await client.join("room:1");

  for (let i = 0; i < 150; i++) core.broadcast("room:1", "shout", { body: "x".repeat(20_000) });
  await Promise.resolve();

  expect(client.sink.messages).toHaveLength(150);
});
