import { channel, createEndpoint, refuse, socket } from "simurgh";
import { connect } from "simurgh/testing";
import { afterAll, expect, test } from "vitest";
import { z } from "zod";

const users = socket({
  connect: ({ params }) => (params.name ? { name: String(params.name) } : refuse()),
});

const chat = channel<{ new_msg: { from: string; body: string } }, { name: string }>()
  .join((ch) => ({ welcome: ch.assigns.name }))
  .on("new_msg", z.object({ body: z.string().min(1) }), (ch, { body }) => {
    ch.broadcastFrom("new_msg", { from: ch.assigns.name, body });
  });

const app = users.channel("chat:*", chat);
const endpoint = createEndpoint({ sockets: { "/socket": app } });
afterAll(() => endpoint.stop());

async function enter(name: string) {
  const client = await connect(endpoint, { params: { name } });
  const lobby = client.channel("chat:lobby");

  expect(await lobby.join()).toEqual({ welcome: name });
  return lobby;
}

test("a message reaches the other clients in the topic", async () => {
  const ann = await enter("Ann");
  const bob = await enter("Bob");

  await ann.push("new_msg", { body: "hello" });

  expect(await bob.received("new_msg")).toEqual([{ from: "Ann", body: "hello" }]);
  expect(await ann.received()).toEqual([]);
});

test("an empty message is refused", async () => {
  const ann = await enter("Ann");

  await expect(ann.push("new_msg", { body: "" })).rejects.toMatchObject({
    status: "error",
    response: { reason: "invalid payload" },
  });
});

test("a client without a name cannot connect", async () => {
  await expect(connect(endpoint)).rejects.toMatchObject({ status: 403 });
});
