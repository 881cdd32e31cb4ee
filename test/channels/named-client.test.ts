import { afterEach, describe, expect, it } from "vitest";
import { local } from "../../src/adapters/memory/local-engine.js";
import { channel } from "../../src/channels/channel-definition.js";
import type { SocketLimits } from "../../src/options/socket-limits.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { jsonToken, jsonVerifier, withToken } from "../support/auth/json-tokens.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { type FakeClient, type FakeNode, startNodeOn } from "../support/channels/node.js";

const room = channel<AnyEvents>()
  .history("said")
  .join(() => {})
  .on("say", (ch, payload) => ch.broadcast("said", payload as object))
  .on("history", () => ({ own: true }))
  .on("access_token", () => ({ own: true }));
const plain = channel<AnyEvents>()
  .join(() => {})
  .onOther(() => ({ own: true }));

let node: FakeNode<ReturnType<typeof local>>;
afterEach(() => node.core.stop());

async function connected(limits: Partial<SocketLimits> = {}, hello: object = { client: "ann1" }) {
  const users = socket({ auth: { verifier: jsonVerifier } });
  node = await startNodeOn(local(), users.channel("room:*", room).channel("plain:*", plain), { limits });
  const client = await node.connect(withToken(jsonToken({ sub: "ann", iat: node.clock.now() / 1_000 })));
  client.send([null, "1", "phoenix", "heartbeat", hello]);
  return client;
}

const ok = (response: object) => ({ status: "ok", response });
const say = (client: FakeClient, n: number) => client.send(["2", `once:ann1-${n}`, "room:1", "say", { n }]);
const said = (n: number) => [null, expect.any(String), "room:1", "said", { n }];

describe("a client that sends its name with the first heartbeat", () => {
  it("gets the limits of its socket, without those that are off", async () => {
    const client = await connected({ bytesPerS: Number.POSITIVE_INFINITY, messagesPerS: 20 });
    const limits = {
      revision: 4,
      frame_bytes: 1_000_000,
      bytes_burst: 5_000_000,
      messages_per_s: 20,
      messages_burst: 200_000,
      user_hash: expect.any(String),
      claims_hash: expect.any(String),
      assigns_hash: expect.any(String),
      claims: [expect.any(String)],
      identity: [expect.any(String)],
    };
    expect(await client.received()).toEqual([[null, "1", "phoenix", "phx_reply", ok(limits)]]);
  });

  it.each([{}, { client: "Ann" }, { client: "a".repeat(33) }, { client: 1 }])(
    "is an ordinary client with %j",
    async (hello) => {
      const client = await connected({}, hello);
      expect(await client.received()).toEqual([[null, "1", "phoenix", "phx_reply", ok({})]]);
    },
  );

  it.each([
    [{ client: "ann1" }, { code: "unmatched_topic" }],
    [{}, {}],
  ])("gets a code with a refusal of the server, unlike other clients: %j", async (hello, code) => {
    const client = await connected({}, hello);
    await client.received();
    const [reply] = await client.join("nowhere", "2");
    const payload = { status: "error", response: { reason: "unmatched topic" }, ...code };
    expect(reply).toEqual([null, "2", "nowhere", "phx_reply", payload]);
  });

  it("has other names for internal events, so that the application can use all names", async () => {
    const client = await connected();
    await client.received();
    const [reply, history] = await client.join("room:1", "2");
    expect(reply).toEqual(["2", "2", "room:1", "phx_reply", ok({})]);
    expect(history).toEqual([
      null,
      expect.any(String),
      "room:1",
      "phx_history",
      { recovered: true, count: 0 },
    ]);
    for (const event of ["history", "access_token"]) client.send(["2", event, "room:1", event, {}]);
    const replies = await client.received();
    expect(replies.map((message) => (message as unknown[])[4])).toEqual([
      ok({ own: true }),
      ok({ own: true }),
    ]);
  });

  it("gets a reply without a response from a handler that returns nothing", async () => {
    const client = await connected();
    await client.join("room:1", "2");
    say(client, 1);
    expect(await client.received()).toContainEqual([
      "2",
      "once:ann1-1",
      "room:1",
      "phx_reply",
      { status: "ok" },
    ]);
  });

  it("can request kept messages at any time", async () => {
    const client = await connected();
    await client.join("room:1", "2");
    for (const n of [1, 2, 3]) say(client, n);
    await client.received();
    client.send(["2", "once:ann1-9", "room:1", "phx_history", { since: "-2" }]);
    const answer = { recovered: true, count: 2, for: "once:ann1-9" };
    expect(await client.received()).toEqual([
      [null, expect.any(String), "room:1", "phx_history", answer],
      said(2),
      said(3),
    ]);
    say(client, 4);
    expect(await client.received()).toContainEqual(said(4));
  });

  it("gets an error reply to such a request in a topic without history", async () => {
    const client = await connected();
    await client.join("plain:1", "2");
    client.send(["2", "3", "plain:1", "phx_history", { since: "-2" }]);
    expect(await client.received()).toEqual([
      [
        "2",
        "3",
        "plain:1",
        "phx_reply",
        { status: "error", response: { reason: "unmatched event" }, code: "unmatched_event" },
      ],
    ]);
  });
});

it("a warning names the events that older clients cannot tell from internal ones", async () => {
  await connected();
  const fields = node.logger.lines.find(({ message }) => message.startsWith("events have the names"))?.fields;
  expect(fields?.events).toBe("history in room:*, access_token in room:*");
});
