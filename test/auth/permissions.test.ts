import { memoryStore } from "simurgh";
import { describe, expect, it } from "vitest";
import type { PermissionSource } from "../../src/auth/auth-options.js";
import { SessionAuth } from "../../src/auth/session-auth.js";
import { channel } from "../../src/channels/channel-definition.js";
import { presence } from "../../src/presence/presence.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { type Claims, jsonToken, jsonVerifier, withToken } from "../support/auth/json-tokens.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";
import { type FakeClient, heads, startNode, startNodeOn, turn } from "../support/channels/node.js";
import { FakeAdapter } from "../support/engines/fake-adapter.js";

async function start(
  permissions: PermissionSource = "permissions",
  joining: Promise<void> | undefined = undefined,
) {
  const ends: string[] = [];
  const users = socket({ auth: { verifier: jsonVerifier, permissions }, connect: () => ({}) });
  const room = channel<AnyEvents, AssignsOf<typeof users>>()
    .join((ch) => {
      if (joining !== undefined) ch.afterJoin(() => ch.push("secret", {}));
      return joining;
    })
    .on("new_msg", () => ({}))
    .on("typing_on", () => ({}))
    .terminate((ch, { kind }) => void ends.push(`${ch.topic} ${kind}`));
  const node = await startNode(users.channel("room:*", room), { checkOrigin: false });
  const token = (granted: unknown, claims: Claims = {}) =>
    jsonToken({ sub: "ada", iat: node.clock.now() / 1_000, permissions: granted, ...claims });
  return { ...node, ends, token, connectWith: (granted: unknown) => node.connect(withToken(token(granted))) };
}

async function push(client: FakeClient, topic: string, event: string) {
  client.send([null, "p", topic, event, {}]);
  return (await client.received()).map((message) => JSON.stringify(message));
}

async function renew(client: FakeClient, token: string) {
  client.send([null, "r", "phoenix", "access_token", { access_token: token }]);
  return client.received();
}

const denied = (topic: string, joinRef = "1", ref = "p") =>
  `["${joinRef}","${ref}","${topic}","phx_reply",{"status":"error","response":{"reason":"unauthorized"}}]`;

describe("permissions from a claim", () => {
  it("are checked for each join, and a denied join does not affect other channels", async () => {
    const node = await start();
    const client = await node.connectWith({ "room:lobby": ["join"] });
    expect(heads(await client.join("room:lobby"))).toEqual(["1 1 room:lobby phx_reply ok"]);
    expect((await client.join("room:42", "2")).map((message) => JSON.stringify(message))).toEqual([
      denied("room:42", "2", "2"),
    ]);
    expect(node.core.counters).toMatchObject({ channels: 1, denied_total: 1, refused_joins_total: 1 });
  });

  it("are checked for the pushes that a rejoin of a room names", async () => {
    const users = socket({
      auth: { verifier: jsonVerifier, permissions: "permissions" },
      connect: () => ({}),
    });
    const room = channel()
      .state(() => ({}))
      .join(() => {})
      .action("move", () => {});
    const node = await startNodeOn(new FakeAdapter(), users.channel("room:*", room), {
      checkOrigin: false,
      store: memoryStore(),
    });
    const client = await node.connect(
      withToken(jsonToken({ sub: "ada", permissions: { "room:1": ["join"] } })),
    );

    client.send([
      "1",
      "1",
      "room:1",
      "phx_join",
      { phx_room: { epoch: "gone", pushes: [["once:p", "move"]] } },
    ]);
    await node.clock.advance(1_000, turn);

    const [reply] = await client.received();
    expect(JSON.stringify(reply)).toBe(denied("room:1", "1", "once:p"));
  });

  it("are checked for each event, and the channel stays open", async () => {
    const node = await start();
    const client = await node.connectWith({ "room:*": ["join"], "room:1": ["push:typing*"] });
    await client.join("room:1");
    expect(await push(client, "room:1", "new_msg")).toEqual([denied("room:1")]);
    expect(heads((await push(client, "room:1", "typing_on")).map((text) => JSON.parse(text)))).toEqual([
      "1 p room:1 phx_reply ok",
    ]);
    expect(await push(client, "room:1", "unheard_of")).toEqual([denied("room:1")]);
    expect(node.core.counters).toMatchObject({ channels: 1, denied_total: 2, channel_crashes_total: 0 });
  });

  it("are not necessary to leave a channel", async () => {
    const node = await start();
    const client = await node.connectWith({ "room:*": ["join"] });
    await client.join("room:1");
    client.send([null, "l", "room:1", "phx_leave", {}]);
    expect(heads(await client.received())).toEqual(["1 l room:1 phx_reply ok", "1 1 room:1 phx_close"]);
  });

  it("are empty without the claim, and an invalid claim refuses the token", async () => {
    const node = await start();
    const client = await node.connectWith(undefined);
    expect(heads(await client.join("room:1"))).toEqual(["1 1 room:1 phx_reply error"]);
    await expect(node.connectWith(["room:*"])).rejects.toThrow("refused with 401");
    await expect(node.connectWith({ "room:*": ["admin"] })).rejects.toThrow("refused with 401");
  });

  it("limit the topics in which presence can track the client", async () => {
    const node = await start();
    const client = await node.connectWith({ "room:1": ["join", "presence"], "room:2": ["join"] });
    expect([1, 2, 3].map((n) => client.session.mayTrack(`room:${n}`))).toEqual([true, false, false]);
  });

  it("apply to presence, also after the token is renewed", async () => {
    const here = presence();
    const results: unknown[] = [];
    const users = socket({ auth: { verifier: jsonVerifier, permissions: "permissions" } });
    const room = channel<AnyEvents, AssignsOf<typeof users>>().join((ch) => {
      ch.afterJoin(() => void results.push(here.track(ch, "ada", {})));
    });
    const options = { checkOrigin: false, presence: [here] };
    const node = await startNodeOn(new FakeAdapter(), users.channel("room:*", room), options);
    const token = (permissions: object) =>
      jsonToken({ sub: "ada", iat: node.clock.now() / 1_000, permissions });
    const client = await node.connect(
      withToken(token({ "room:*": ["join"], "room:1": ["presence"], "room:2": ["presence"] })),
    );
    for (const topic of ["1", "2", "3"]) await client.join(`room:${topic}`, topic);
    expect(results).toMatchObject([{ ok: true }, { ok: true }, { ok: false, reason: "unauthorized" }]);
    await renew(client, token({ "room:*": ["join"], "room:2": ["presence"] }));
    const present = ["1", "2", "3"].map((topic) => Object.keys(here.at(node.core).list(`room:${topic}`)));
    expect(present).toEqual([[], ["ada"], []]);
    await node.core.stop();
  });

  it("are checked again with a renewed token, and only denied channels are closed", async () => {
    const node = await start();
    const client = await node.connectWith({ "room:*": ["join", "push"] });
    await client.join("room:1", "1");
    await client.join("room:2", "2");
    await client.received();
    const messages = await renew(client, node.token({ "room:2": ["join"] }));
    expect(messages).toEqual([
      [null, "r", "phoenix", "phx_reply", { status: "ok", response: { expires_at: expect.any(Number) } }],
      ["1", "1", "room:1", "phx_close", { reason: "permission lost" }],
    ]);
    expect(node.ends).toEqual(["room:1 permission_lost"]);
    expect(await push(client, "room:2", "new_msg")).toEqual([denied("room:2", "2")]);
    expect(node.core.counters).toMatchObject({ channels: 1, lost_permissions_total: 1 });
    await renew(client, node.token({ "room:1": ["join"], "room:2": ["join", "push"] }));
    expect(heads((await push(client, "room:2", "new_msg")).map((text) => JSON.parse(text)))).toEqual([
      "2 p room:2 phx_reply ok",
    ]);
    expect(heads(await client.join("room:1", "3"))).toEqual(["3 3 room:1 phx_reply ok"]);
  });

  it("do not change if the renewal is refused", async () => {
    const node = await start();
    const client = await node.connectWith({ "room:1": ["join", "push"] });
    await client.join("room:1");
    expect(heads(await renew(client, node.token({}, { sub: "grace" })))).toEqual([
      "null r phoenix phx_reply error",
    ]);
    expect(heads(await renew(client, node.token("all")))).toEqual(["null r phoenix phx_reply error"]);
    expect(heads((await push(client, "room:1", "new_msg")).map((text) => JSON.parse(text)))).toEqual([
      "1 p room:1 phx_reply ok",
    ]);
  });

  it("that are lost during a join refuse the join", async () => {
    let finishJoin = (): void => {};
    const node = await start("permissions", new Promise((resolve) => (finishJoin = resolve)));
    const client = await node.connectWith({ "room:*": ["join"] });
    await client.join("room:1");
    const renewed = client.session.attachment(SessionAuth)?.consume(
      client.session,
      {
        joinRef: null,
        ref: "r",
        topic: "phoenix",
        event: "access_token",
        payload: { access_token: node.token({}) },
      },
      undefined,
    );
    expect(renewed).toBe(true);
    await turn();
    finishJoin();
    expect(heads(await client.received())).toEqual([
      "null r phoenix phx_reply ok",
      "1 1 room:1 phx_reply error",
    ]);
    expect(node.ends).toEqual(["room:1 closed"]);
  });
});

describe("permissions from a function", () => {
  it("can be computed asynchronously from the token", async () => {
    const node = await start(async (token) => ({ [`room:${token?.subject}`]: ["join"] }));
    const client = await node.connectWith(undefined);
    expect(heads(await client.join("room:ada"))).toEqual(["1 1 room:ada phx_reply ok"]);
    expect(heads(await client.join("room:grace", "2"))).toEqual(["2 2 room:grace phx_reply error"]);
  });

  it("that returns undefined refuse the token with 401", async () => {
    // Programs without types can have such a function.
    const node = await start((() => undefined) as unknown as PermissionSource);
    await expect(node.connectWith(undefined)).rejects.toThrow("refused with 401");
  });

  it("that throws refuse the token with 503, and the error is logged", async () => {
    const node = await start(() => {
      throw new Error("no database");
    });
    await expect(node.connectWith(undefined)).rejects.toThrow("refused with 503");
    expect(JSON.stringify(node.logger.lines)).toContain("no database");
  });
});

describe("the option permissions", () => {
  it.each([[""], [7], [null]])("cannot be %j", async (permissions) => {
    await expect(start(permissions as never)).rejects.toMatchObject({ code: "endpoint_config_invalid" });
  });
});
