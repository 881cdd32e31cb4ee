import { createEndpoint, type Endpoint, type Logger } from "simurgh";
import { connect } from "simurgh/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { createChat } from "../../examples/chat/src/chat.js";
import { people } from "../../examples/chat/src/people.js";
import { createSignIn } from "../../examples/chat/src/sign-in.js";

const logger: Logger = { debug() {}, info() {}, warn() {}, error() {} };
const isoTime = expect.stringMatching(/^\d{4}-\d\d-\d\dT[\d:.]+Z$/);

function createChatEndpoint() {
  const node = { name: "n1@test", supervised: false, logger };
  const { visitors } = createSignIn({ ...node, secretKeyBase: "the secret of the chat tests" });
  return createEndpoint({
    sockets: { "/socket": visitors.channel("room:*", createChat(node)) },
    presence: people,
    logger,
  });
}

describe("the channel of the chat example", () => {
  let chat: ReturnType<typeof createChatEndpoint>;
  beforeEach(() => {
    chat = createChatEndpoint();
  });
  afterEach(() => chat.stop());

  async function enter(params: { name?: string; device?: "phone" } = {}, topic: `room:${string}` = "room:a") {
    const channel = (await connect(chat)).channel(topic);
    const welcome = await channel.join(params);
    return { channel, welcome };
  }

  /** A client that can send what the types of the chat forbid. */
  async function connectUntyped() {
    const endpoint: Endpoint = chat;
    return (await connect(endpoint)).channel("room:a");
  }

  const present = () => people.at(chat).list("room:a");

  test("replies to a join with its node and a generated guest name", async () => {
    expect((await enter()).welcome).toEqual({
      node: "n1@test",
      supervised: false,
      transport: "websocket",
      name: expect.stringMatching(/^guest-[0-9a-f]{4}$/),
    });
  });

  test("gives a guest the same name in every chat", async () => {
    const client = await connect(chat);
    const { name } = await client.channel("room:a").join({});
    expect(await client.channel("room:b").join({})).toMatchObject({ name });
  });

  test("accepts names of up to 40 characters", async () => {
    expect((await enter({ name: "  Hudhud " })).welcome.name).toBe("Hudhud");
    await enter({ name: "x".repeat(40) });
    await expect(enter({ name: "x".repeat(41) })).rejects.toMatchObject({
      response: { reason: "invalid payload", issues: [{ path: ["name"] }] },
    });
  });

  test.each(["room:", `room:${"x".repeat(101)}`] as const)(
    "refuses a join if its topic is %s",
    async (topic) => {
      await expect(enter({}, topic)).rejects.toMatchObject({ response: { reason: "no such room" } });
    },
  );

  test("sends a message to all clients in the chat and to no others", async () => {
    const one = await enter({ name: "Attar" });
    const other = await enter();
    const elsewhere = await enter({}, "room:b");
    const { id } = await one.channel.push("new_msg", { body: " <b>hi</b> " });
    const message = { id, body: " <b>hi</b> ", name: "Attar", node: "n1@test", at: isoTime };
    expect(await other.channel.received("new_msg")).toEqual([message]);
    expect(await one.channel.received("new_msg")).toEqual([message]);
    expect(await elsewhere.channel.received("new_msg")).toEqual([]);
  });

  test("keeps the message id of the sender, and refuses an invalid one", async () => {
    const { channel } = await enter();
    expect(await channel.push("new_msg", { body: "x", id: "mine-0001" })).toEqual({ id: "mine-0001" });
    await expect(channel.push("new_msg", { body: "x", id: "<script>" })).rejects.toThrow("invalid payload");
  });

  test.each(["x".repeat(4_000), "🐦".repeat(4_000)])("accepts a body of 4,000 characters", async (body) => {
    const { channel } = await enter();
    await channel.push("new_msg", { body });
    expect(await channel.received("new_msg")).toMatchObject([{ body }]);
  });

  test.each([
    ["4,001 characters", "x".repeat(4_001)],
    ["4,001 characters of two units each", "🐦".repeat(4_001)],
    ["nothing", ""],
    ["spaces", " \n\t "],
    ["a number", 7],
  ])("refuses a body of %s", async (_what, body) => {
    const channel = await connectUntyped();
    await channel.join({});
    await expect(channel.push("new_msg", { body })).rejects.toThrow("invalid payload");
    expect(await channel.push("ping", { still: "joined" })).toEqual({ still: "joined" });
  });

  test("broadcasts a shout, which must be an object", async () => {
    const { channel } = await enter();
    await channel.push("shout", { body: "hey", n: 1 });
    expect(await channel.received("shout")).toEqual([{ body: "hey", n: 1 }]);
    await expect(channel.push("shout", [1, 2])).rejects.toThrow("object or bytes");
  });

  test("sends messages under the new name after a rename", async () => {
    const { channel } = await enter({ name: "Salik" });
    await channel.push("rename", { name: "Simurgh" });
    await channel.push("new_msg", { body: "who am I" });
    expect(await channel.received("new_msg")).toMatchObject([{ name: "Simurgh" }]);
    await expect(channel.push("rename", { name: " " })).rejects.toThrow("invalid payload");
  });

  test("lists present clients with node, device and time", async () => {
    const one = await enter({ name: "Attar", device: "phone" });
    const other = await enter({ name: "Hudhud" });
    const common = { node: "n1@test", at: isoTime, phx_ref: expect.any(String) };
    const attar = { metas: [{ ...common, device: "phone" }] };
    const hudhud = { metas: [{ ...common, device: "desktop" }] };
    expect(await other.channel.received("presence_state")).toEqual([{ Attar: attar, Hudhud: hudhud }]);
    await other.channel.leave();
    expect(await one.channel.received("presence_diff")).toEqual([
      { joins: { Attar: attar }, leaves: {} },
      { joins: { Hudhud: hudhud }, leaves: {} },
      { joins: {}, leaves: { Hudhud: hudhud } },
    ]);
  });

  test.each([{ device: "toaster" }, { device: 7 }, {}])(
    "lists a client with %j as a desktop",
    async (params) => {
      const channel = await connectUntyped();
      await channel.join({ name: "Attar", ...params });
      expect(present()).toMatchObject({ Attar: { metas: [{ device: "desktop" }] } });
    },
  );

  test("lists each connection with the same name", async () => {
    await enter({ name: "Attar" });
    await enter({ name: "Attar" });
    expect(present()).toMatchObject({ Attar: { metas: [{}, {}] } });
  });

  test("sends one update when a client starts to type, and one when it stops", async () => {
    const one = await enter({ name: "Attar" });
    const other = await enter({ name: "Hudhud" });
    const phx_ref = present().Attar?.metas[0]?.phx_ref;
    await other.channel.received();
    for (const typing of [true, true, false]) await one.channel.push("typing", { typing });
    const [began, ended, ...more] = await other.channel.received("presence_diff");
    expect(began).toMatchObject({
      joins: { Attar: { metas: [{ typing: true, phx_ref_prev: phx_ref }] } },
      leaves: { Attar: { metas: [{ phx_ref }] } },
    });
    expect(ended?.joins.Attar?.metas[0]).not.toHaveProperty("typing");
    expect(more).toEqual([]);
  });

  test("adds a new name to the presence before it removes the old one", async () => {
    const { channel } = await enter({ name: "Salik" });
    await channel.received();
    await channel.push("rename", { name: "Simurgh" });
    expect(await channel.received("presence_diff")).toMatchObject([
      { joins: { Simurgh: {} }, leaves: {} },
      { joins: {}, leaves: { Salik: {} } },
    ]);
  });

  test("refuses the event kill if the node would not be restarted", async () => {
    const { channel } = await enter();
    await expect(channel.push("kill")).rejects.toThrow("this node would not be restarted");
  });
});
