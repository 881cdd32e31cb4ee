import { describe, expect, it } from "vitest";
import { local } from "../../src/adapters/memory/local-engine.js";
import { channel } from "../../src/channels/channel-definition.js";
import type { PubSubAdapter } from "../../src/cluster/pubsub-adapter.js";
import { EndpointCore } from "../../src/endpoint/endpoint.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { silentLogger } from "../../src/system/logger.js";
import { systemRandom } from "../../src/system/random.js";
import type { LongPoll } from "../../src/transports/long-poll/long-poll.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { handshake, signerFor, turn } from "../support/channels/node.js";
import { replyFrame as answer } from "../support/clients/channel-client.js";
import { FakeCluster } from "../support/engines/fake-cluster.js";
import { FakeClock } from "../support/fake-clock.js";

const windowMs = 10_000;

/** An endpoint with a fake clock and without HTTP. */
async function startCore(adapter: PubSubAdapter = local(), clock = new FakeClock(), name = "n1@test") {
  const waiting: (() => void)[] = [];
  const room = channel<AnyEvents>()
    .join((ch) => {
      if (ch.topic !== "room:wait") return {};
      return new Promise<object>((resolve) => void waiting.push(() => resolve({})));
    })
    .on("ping", (_ch, payload) => payload);
  const core = new EndpointCore({
    name,
    host: undefined,
    sockets: { "/socket": { socket: socket().channel("room:*", room), longpoll: { windowMs } } },
    adapter,
    drain: {},
    signerFor,
    clock,
    random: systemRandom,
    logger: silentLogger,
  });
  await core.start();
  // One mount has long poll.
  const longPoll = core.longPolls[0] as LongPoll;
  return {
    core,
    clock,
    longPoll,
    waiting,
    advance: (ms: number) => clock.advance(ms, async () => void (await turn())),
  };
}

type Core = Awaited<ReturnType<typeof startCore>>;

interface Reply {
  readonly status: number;
  readonly token?: string;
  readonly messages?: readonly string[];
}

/** Sends a request. Returns the body of the response. */
async function sendRequest(
  { longPoll }: Core,
  method: string,
  token: string,
  lines = "",
  gone?: AbortSignal,
): Promise<Reply> {
  const headers = { "content-type": "application/x-ndjson", "x-phoenix-longpoll-token": token || undefined };
  const request = handshake({ transport: "longpoll", method, headers, ...(gone && { gone }) });
  const body = (async function* () {
    yield Buffer.from(lines);
  })();
  return JSON.parse((await longPoll.answer(request, body)).body ?? "");
}

async function startSession(node: Core) {
  const { token = "" } = await sendRequest(node, "GET", "");

  let latestToken = token;
  const poll = async (gone?: AbortSignal) => {
    const reply = await sendRequest(node, "GET", latestToken, "", gone);
    latestToken = reply.token ?? latestToken;
    return reply;
  };

  const post = async (...lines: string[]) =>
    (await sendRequest(node, "POST", token, lines.join("\n"))).status;
  return { token, poll, post };
}

/** Returns the value of a promise if it has settled. */
function peek<T>(promise: Promise<T>): { value: T | undefined } {
  const seen: { value: T | undefined } = { value: undefined };
  void promise.then((value) => {
    seen.value = value;
  });
  return seen;
}

const messagesOf = (reply: Reply | undefined) => reply?.messages?.map((text) => JSON.parse(text));
const join = (topic: string) => JSON.stringify(["1", "1", topic, "phx_join", {}]);
const joined = (topic: string) => answer("1", "1", topic, "ok");

describe("a long-poll session", () => {
  it("answers an empty poll at the end of the window, not earlier", async () => {
    const node = await startCore();
    const { poll, token } = await startSession(node);
    const reply = peek(poll());
    await node.advance(windowMs - 1);
    expect(reply.value).toBeUndefined();
    await node.advance(1);
    expect(reply.value).toEqual({ status: 204, token, messages: [] });
  });

  it("ends about one and a half windows after the last poll", async () => {
    const node = await startCore();
    const { poll, post } = await startSession(node);
    const reply = poll();
    await node.advance(windowMs);
    await reply;
    await node.advance(1.5 * windowMs);
    expect(node.core.counters.connections).toBe(1);
    // A post does not count as a poll.
    expect(await post(join("room:1"))).toBe(200);
    await node.advance(windowMs / 4);
    expect(node.core.counters).toMatchObject({ connections: 0, channels: 0 });
    expect(await post(join("room:1"))).toBe(410);
  });

  it("stays open while it is polled, and keeps no timers of earlier polls", async () => {
    const node = await startCore();
    const timers = node.clock.pending;
    const { poll } = await startSession(node);
    for (let i = 0; i < 10; i++) {
      const reply = poll();
      await node.advance(windowMs + windowMs / 2);
      expect(await reply).toMatchObject({ status: 204 });
    }
    expect(node.clock.pending).toBe(timers);
  });

  it("ends if its client does not receive the token", async () => {
    const node = await startCore();
    const client = new AbortController();
    await sendRequest(node, "GET", "", "", client.signal);
    expect(node.core.counters.connections).toBe(1);
    client.abort();
    await turn();
    expect(node.core.counters.connections).toBe(0);
    await sendRequest(node, "GET", "", "", client.signal);
    expect(node.core.counters).toMatchObject({ connections: 0, connects_total: 1 });
  });

  it("stays open after a pause of the event loop", async () => {
    const node = await startCore();
    const { poll } = await startSession(node);
    node.clock.skip(6 * windowMs);
    await node.advance(1);
    const reply = poll();
    await node.advance(windowMs);
    expect(await reply).toMatchObject({ status: 204 });
    node.clock.skip(6 * windowMs);
    await node.advance(1);
    expect(node.core.counters.connections).toBe(1);
    await node.advance(windowMs / 4);
    expect(node.core.counters.connections).toBe(0);
  });

  it("returns messages to the last of several polls; the others time out", async () => {
    const node = await startCore();
    const { poll, post } = await startSession(node);
    const first = peek(poll());
    await node.advance(1_000);
    const second = peek(poll());
    await post(join("room:1"));
    await turn();
    expect(messagesOf(second.value)).toEqual([joined("room:1")]);
    expect(first.value).toBeUndefined();
    await node.advance(windowMs - 1_000);
    expect(first.value).toMatchObject({ status: 204 });
  });

  it("keeps the last poll when the window of an earlier one ends", async () => {
    const node = await startCore();
    const { poll, post } = await startSession(node);
    const first = peek(poll());
    await node.advance(1_000);
    const second = peek(poll());
    await node.advance(windowMs - 1_000);
    expect([first.value?.status, second.value]).toEqual([204, undefined]);
    await post(join("room:1"));
    await turn();
    expect(messagesOf(second.value)).toEqual([joined("room:1")]);
  });

  it("returns no messages to the poll of a disconnected client", async () => {
    const node = await startCore();
    const { poll, post } = await startSession(node);
    const client = new AbortController();
    const lost = poll(client.signal);
    client.abort();
    expect(await lost).toMatchObject({ status: 204 });
    await post(join("room:1"));
    await turn();
    expect(await poll(client.signal)).toMatchObject({ status: 204 });
    expect(messagesOf(await poll())).toEqual([joined("room:1")]);
  });

  it("handles any number of posts in sequence", async () => {
    const { post } = await startSession(await startCore());
    const statuses: number[] = [];
    for (let i = 0; i < 20; i++) statuses.push(await post(join(`room:${i}`)));
    expect(new Set(statuses)).toEqual(new Set([200]));
  });

  it("answers a post with 408 if its join takes longer than the window, and completes the join", async () => {
    const node = await startCore();
    const { poll, post } = await startSession(node);
    const polled = peek(poll());
    const posted = peek(post(join("room:wait"), join("room:1")));
    await turn();
    await node.advance(windowMs - 1);
    expect(posted.value).toBeUndefined();
    await node.advance(1);
    expect(posted.value).toBe(408);
    expect(polled.value).toMatchObject({ status: 204 });
    const again = peek(post(join("room:2")));
    const next = peek(poll());
    await turn();
    await node.advance(1_000);
    expect(again.value).toBeUndefined();
    node.waiting[0]?.();
    await turn();
    await turn();
    expect(again.value).toBe(200);
    expect(messagesOf(next.value)).toEqual([joined("room:wait"), joined("room:1"), joined("room:2")]);
  });

  it("also waits for a join if the post arrives at another node", async () => {
    const clock = new FakeClock();
    const lan = new FakeCluster(clock, { latencyMs: 0 });
    const own = await startCore(lan.createAdapter(), clock, "n1@test");
    const other = await startCore(lan.createAdapter(), clock, "n2@test");
    const { token } = await startSession(own);
    const posted = peek(sendRequest(other, "POST", token, join("room:wait")));
    await other.advance(windowMs - 1);
    expect(posted.value).toBeUndefined();
    own.waiting[0]?.();
    await other.advance(1);
    expect(posted.value).toEqual({ status: 200 });
  });

  it("handles all messages of a post to another node if it ends meanwhile", async () => {
    const clock = new FakeClock();
    const lan = new FakeCluster(clock, { latencyMs: 0 });
    const own = await startCore(lan.createAdapter(), clock, "n1@test");
    const other = await startCore(lan.createAdapter(), clock, "n2@test");
    const { token } = await startSession(own);
    const lines = [join("room:wait"), ...["a", "b"].map((text) => `["1","2","room:wait","ping","${text}"]`)];
    const posted = peek(sendRequest(other, "POST", token, lines.join("\n")));
    await turn();
    void own.core.drain();
    await own.advance(2_000);
    own.waiting[0]?.();
    await turn();
    expect(own.core.counters).toMatchObject({ connections: 0, messages_in_total: 3 });
    expect(posted.value).toEqual({ status: 410 });
  });

  it("gets messages of several sizes in order through another node", async () => {
    const clock = new FakeClock();
    const lan = new FakeCluster(clock, { latencyMs: 0 });
    const own = await startCore(lan.createAdapter(), clock, "n1@test");
    const other = await startCore(lan.createAdapter(), clock, "n2@test");
    const { token, poll } = await startSession(own);
    const sizes = [1, 200_000, 1, 100_000, 300_000, 1, 1];
    const pings = sizes.map((size, at) => JSON.stringify(["1", `${at}`, "room:1", "ping", "x".repeat(size)]));
    const lines = [join("room:1"), ...pings].join("\n");
    expect(await sendRequest(other, "POST", token, lines)).toEqual({ status: 200 });
    const received: unknown[] = [];
    while (received.length <= sizes.length) received.push(...(messagesOf(await poll()) ?? []));
    const replies = sizes.map((size, at) => answer("1", `${at}`, "room:1", "ok", "x".repeat(size)));
    expect(received).toEqual([joined("room:1"), ...replies]);
  });

  it("handles all posted messages that arrived before the session ended", async () => {
    const node = await startCore();
    const { post } = await startSession(node);
    void post(join("room:wait"), '["1","2","room:wait","ping","a"]');
    void post('["1","3","room:wait","ping","b"]');
    await turn();
    void node.core.drain();
    await node.advance(2_000);
    expect(node.core.counters).toMatchObject({ connections: 0, messages_in_total: 1 });
    node.waiting[0]?.();
    await turn();
    expect(node.core.counters.messages_in_total).toBe(3);
  });

  it("answers a post with 410 if the session ends meanwhile", async () => {
    const node = await startCore();
    const { post } = await startSession(node);
    const posted = peek(post(join("room:wait")));
    await turn();
    await node.core.stop();
    node.waiting[0]?.();
    await turn();
    expect(posted.value).toBe(410);
  });
});
