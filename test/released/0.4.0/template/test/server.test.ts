import { phoenixToken } from "simurgh";
import { connect } from "simurgh/testing";
import { afterAll, expect, test } from "vitest";
import app from "../src/server.ts";

const secretKeyBase = "a secret only for tests";
const tokens = phoenixToken({ secret: secretKeyBase, salt: "user" });
const endpoint = app({ secretKeyBase });
afterAll(() => endpoint.stop());

async function enter(name: string) {
  const client = await connect(endpoint, { token: tokens.sign(name) });
  const chat = client.channel("chat:lobby");
  await chat.join({ since: "-50" });
  return chat;
}

test("a message reaches all clients in the chat, and those who join later", async () => {
  const [ann, bob] = [await enter("Ann"), await enter("Bob")];
  await ann.push("new_msg", { body: "hello" });
  expect(await bob.received("new_msg")).toMatchObject([{ from: "Ann", body: "hello" }]);
  const eve = await enter("Eve");
  expect(await eve.received("new_msg")).toMatchObject([{ from: "Ann", body: "hello" }]);
});

test("an empty message is refused", async () => {
  const ann = await enter("Ann");
  await expect(ann.push("new_msg", { body: " " })).rejects.toMatchObject({
    response: { reason: "invalid payload" },
  });
});

test("the others see who is typing", async () => {
  const [ann, bob] = [await enter("Ann"), await enter("Bob")];
  await bob.received();
  await ann.push("typing", { typing: true });
  expect(await bob.received("presence_diff")).toMatchObject([
    { joins: { Ann: { metas: [{ typing: true }] } } },
  ]);
});

test("a client without a token cannot connect", async () => {
  await expect(connect(endpoint)).rejects.toMatchObject({ status: 401 });
});
