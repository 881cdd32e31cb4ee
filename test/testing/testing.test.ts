import { setImmediate } from "node:timers";
import { channel, createEndpoint, error, type Logger, presence, refuse, socket, stop } from "simurgh";
import { connect, RefusedError } from "simurgh/testing";
import { afterAll, describe, expect, it, vi } from "vitest";
import { z } from "zod";

const logger: Logger = { debug() {}, info() {}, warn() {}, error() {} };

const people = presence<{ device: string }>({
  topics: { "room:delay": { keysMax: 0, windowMs: 5_000 } },
  fetch: async (_topic, present) => {
    await waitTurns();
    return present;
  },
});

/** Waits for several turns of the event loop, like a database query. */
async function waitTurns(): Promise<void> {
  for (let turns = 0; turns < 50; turns++) await new Promise((resolve) => setImmediate(resolve));
}

const users = socket({
  auth: {
    required: false,
    verifier: {
      verify: async (token) => {
        if (token === "crash") throw new Error("the key server is down");
        if (token === "old") return { ok: false, reason: "expired" };
        return { ok: true, token: { subject: token, issuedAtS: undefined, claims: {} } };
      },
    },
  },
  connect: ({ params, token, info }) => {
    if (params.name === "unknown") return refuse();
    if (params.name === "crash") throw new Error("connect failed");
    return { name: String(token?.subject ?? params.name ?? "guest"), trace: info.headers["x-trace"] ?? "" };
  },
  id: ({ assigns }) => `user:${assigns.name}`,
});

interface User {
  readonly name: string;
  readonly trace: string;
}

const room = channel<{ new_msg: { from: string; at: Date }; bytes: Uint8Array }, User>()
  .join(z.object({ secret: z.string().optional() }), async (ch, { secret }) => {
    await waitTurns();
    if (secret === "wrong") return error({ reason: "unauthorized" });
    if (secret === "crash") throw new Error("join failed");
    return { name: ch.assigns.name, trace: ch.assigns.trace, since: new Date(0) };
  })
  .on("new_msg", async (ch) => {
    await waitTurns();
    ch.broadcastFrom("new_msg", { from: ch.assigns.name, at: new Date(0) });
  })
  .on("echo", z.object({ at: z.iso.datetime() }), (_ch, payload) => payload)
  .on("double", z.instanceof(Uint8Array), (ch, bytes) => {
    ch.broadcast("bytes", bytes);
    return new Uint8Array([...bytes, ...bytes]);
  })
  .intercept("bytes", (ch, bytes) => {
    if (bytes.length === 0) throw new Error("the intercept failed");
    ch.push("bytes", bytes);
  })
  .on("crash", async () => {
    await waitTurns();
    throw new Error("the handler failed");
  })
  .on("appear", (ch) => {
    people.track(ch, ch.assigns.name, { device: "phone" });
    people.pushState(ch);
  })
  .on("reply_later", (ch) => {
    const ref = ch.socketRef();
    setImmediate(() => ref?.reply({ late: true }));
  })
  .on("end", () => stop());

const tenants = socket({ connect: ({ params }) => ({ name: String(params.tenant) }) });
const tenant = channel<Record<never, never>, { name: string }>().join((ch) => [ch.assigns.name]);

const endpoint = createEndpoint({
  sockets: { "/socket": users.channel("room:*", room), "/:tenant/socket": tenants.channel("tenant", tenant) },
  presence: people,
  logger,
});
afterAll(() => endpoint.stop());

async function enter(name: string, topic: `room:${string}` = `room:${name}`) {
  const client = await connect(endpoint, { params: { name } });
  const channel = client.channel(topic);
  await channel.join();
  return { client, channel };
}

describe("connect", () => {
  it("passes params, token and headers to the socket", async () => {
    const client = await connect(endpoint, { token: "ann", headers: { "X-Trace": "7" } });
    expect(await client.channel("room:1").join()).toMatchObject({ name: "ann", trace: "7" });
    const other = await connect(endpoint, { params: { name: "bob & co" } });
    expect(await other.channel("room:1").join()).toMatchObject({ name: "bob & co" });
  });

  it("connects to the socket at a path", async () => {
    const client = await connect(endpoint, { path: "/acme/socket" });
    expect(await client.channel("tenant").join()).toEqual(["acme"]);
    await expect(connect(endpoint, { path: "/elsewhere" })).rejects.toThrow("no WebSocket at /elsewhere");
  });

  it("rejects with the HTTP response if the server refuses the connection", async () => {
    const refused = connect(endpoint, { params: { name: "unknown" } });
    await expect(refused).rejects.toBeInstanceOf(RefusedError);
    await expect(refused).rejects.toMatchObject({ status: 403 });
    await expect(connect(endpoint, { token: "old" })).rejects.toMatchObject({
      status: 401,
      response: { headers: { "www-authenticate": 'Bearer error="invalid_token"' } },
    });
  });

  it("rejects with the error of the connect callback or the verifier", async () => {
    await expect(connect(endpoint, { params: { name: "crash" } })).rejects.toThrow("connect failed");
    await expect(connect(endpoint, { token: "crash" })).rejects.toThrow("the key server is down");
  });

  it("rejects if the endpoint is invalid or stopped", async () => {
    await expect(connect({ stop: async () => {} })).rejects.toThrow("createEndpoint");
    const stopped = createEndpoint({ sockets: { "/socket": socket() }, logger });
    await stopped.stop();
    await expect(connect(stopped)).rejects.toThrow("stopped");
  });
});

describe("join and push", () => {
  it("resolve with the JSON of the reply", async () => {
    const channel = (await connect(endpoint)).channel("room:json");
    expect(await channel.join()).toEqual({ name: "guest", trace: "", since: "1970-01-01T00:00:00.000Z" });
    const at = "2020-01-01T00:00:00Z";
    expect(await channel.push("echo", { at })).toEqual({ at });
  });

  it("can run at the same time on several channels", async () => {
    const client = await connect(endpoint);
    const channels = (["room:1", "room:2", "room:3"] as const).map((topic) => client.channel(topic));
    expect(await Promise.all(channels.map((channel) => channel.join()))).toHaveLength(3);
    const at = "2020-01-01T00:00:00Z";
    const replies = channels.map((channel) => channel.push("echo", { at }));
    expect(await Promise.all(replies)).toEqual([{ at }, { at }, { at }]);
  });

  it("support bytes", async () => {
    const { channel } = await enter("bytes");
    const bytes = Buffer.from([0, 1, 2]);
    for (const payload of [new Uint8Array([1, 2]), bytes.subarray(1), new Uint8Array([1, 2]).buffer]) {
      // The types of the handler allow only one of them.
      const reply = await channel.push("double", payload as Uint8Array<ArrayBuffer>);
      expect(new Uint8Array(reply)).toEqual(new Uint8Array([1, 2, 1, 2]));
    }
    const [received = new ArrayBuffer()] = await channel.received("bytes");
    expect(new Uint8Array(received)).toEqual(new Uint8Array([1, 2]));
  });

  it("reject with an error reply", async () => {
    const { client, channel } = await enter("errors");
    await expect(client.channel("room:x").join({ secret: "wrong" })).rejects.toMatchObject({
      status: "error",
      response: { reason: "unauthorized" },
    });
    await expect(channel.push("echo", { at: "now" })).rejects.toMatchObject({
      status: "error",
      response: { reason: "invalid payload", issues: [{ path: ["at"] }] },
    });
  });

  it("reject with the error that the callback threw", async () => {
    const { client, channel } = await enter("crashes");
    await expect(client.channel("room:x").join({ secret: "crash" })).rejects.toThrow("join failed");
    await expect(channel.push("crash")).rejects.toThrow("the handler failed");
    expect(await channel.received()).toMatchObject([{ event: "phx_error" }]);
  });

  it("reject when the connection is closed", async () => {
    const { client, channel } = await enter("closed");
    endpoint.disconnect("user:closed");
    expect(await client.closed()).toEqual({ code: 1001, reason: "disconnect" });
    await expect(channel.push("end")).rejects.toThrow("closed");
  });
});

describe("received", () => {
  it("waits for running callbacks, and returns each event once", async () => {
    const ann = await enter("ann", "room:lobby");
    const bob = await enter("bob", "room:lobby");
    const pushed = ann.channel.push("new_msg");
    expect(await bob.channel.received()).toEqual([
      { event: "new_msg", payload: { from: "ann", at: "1970-01-01T00:00:00.000Z" } },
    ]);
    expect(await pushed).toBeUndefined();
    expect(await bob.channel.received()).toEqual([]);
    expect(await ann.channel.received()).toEqual([]);
  });

  it("returns the payloads of the given event, and keeps other events", async () => {
    const { channel } = await enter("events");
    endpoint.broadcast("room:events", "new_msg", { from: "the server", at: new Date(0) });
    endpoint.broadcast("room:events", "bytes", new Uint8Array(1));
    endpoint.broadcast("room:other", "bytes", new Uint8Array(1));
    expect(await channel.received("bytes")).toHaveLength(1);
    expect(await channel.received("new_msg")).toMatchObject([{ from: "the server" }]);
  });

  it("returns the end of the channel, but no late replies", async () => {
    const { channel } = await enter("ends");
    await channel.push("reply_later");
    expect(await channel.received()).toEqual([]);
    await channel.push("end");
    expect(await channel.received("phx_close")).toHaveLength(1);
  });

  it("rejects with the error of an intercept callback", async () => {
    const { channel } = await enter("intercepts");
    endpoint.broadcast("room:intercepts", "bytes", new Uint8Array());
    await expect(channel.received()).rejects.toThrow("the intercept failed");
  });

  it("returns the presence changes of the topic", async () => {
    const ann = await enter("ann", "room:people");
    const bob = await enter("bob", "room:people");
    await ann.channel.push("appear");
    expect(await bob.channel.received("presence_diff")).toMatchObject([
      { joins: { ann: { metas: [{ device: "phone" }] } }, leaves: {} },
    ]);
    await ann.client.disconnect();
    expect(await bob.channel.received("presence_diff")).toMatchObject([{ joins: {}, leaves: { ann: {} } }]);
    await bob.channel.leave();
    expect(await bob.channel.received("phx_close")).toHaveLength(1);
  });

  it("does not wait for timers, which the test can advance with fake timers", async () => {
    vi.useFakeTimers();
    try {
      const ann = await enter("ann", "room:delay");
      const bob = await enter("bob", "room:delay");
      await ann.channel.push("appear");
      expect(await bob.channel.received()).toEqual([]);
      vi.advanceTimersByTime(5_000);
      expect(await bob.channel.received()).toMatchObject([{ event: "presence_count" }]);
    } finally {
      vi.useRealTimers();
    }
  });
});
