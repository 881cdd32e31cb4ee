import { createEndpoint, socket } from "simurgh";
import { connect } from "simurgh/testing";
import { afterAll, expect, test } from "vitest";
import { poll } from "../src/poll.ts";

const endpoint = createEndpoint({ sockets: { "/socket": socket().channel("poll:*", poll) } });
afterAll(() => endpoint.stop());

async function join(topic: `poll:${string}`) {
  const client = await connect(endpoint);
  const room = client.channel(topic);
  await room.join();
  return room;
}

test("the other clients see a vote", async () => {
  const ada = await join("poll:1");
  const bob = await join("poll:1");

  await ada.push("vote", { choice: "sushi" });

  expect(await bob.state()).toEqual({ pizza: 0, sushi: 1, tacos: 0 });
});

test("a client that joins later gets the votes so far", async () => {
  const ada = await join("poll:2");
  await ada.push("vote", { choice: "tacos" });

  const eve = await join("poll:2");

  expect(await eve.state()).toMatchObject({ tacos: 1 });
});
