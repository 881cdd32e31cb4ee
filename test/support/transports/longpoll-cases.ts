import { afterEach, expect, it } from "vitest";
import type { LongPollOptions } from "../../../src/options/option-groups.js";
import { type Listening, useEndpoints } from "../channels/endpoints.js";
import { replyFrame as answer } from "../clients/channel-client.js";
import type { PubSubEngineUnderTest } from "../contract/pubsub-env.js";
import { until } from "../wait.js";
import { abandonedPoll, poller, pollWith, startPolling } from "./poll-client.js";
import { pollRoutes, waiting } from "./poll-room.js";

const target = "/socket/longpoll?vsn=2.0.0";
const secretKeyBase = "a secret of enough bytes for tests";

const join = ["1", "1", "room:1", "phx_join", {}];
const joined = answer("1", "1", "room:1", "ok");

/** Waits until this number of polls wait on a node. */
const waits = ({ endpoint }: Listening, count: number) =>
  until(() => endpoint.stats().polls_waiting === count, `${count} polls wait`);

/** Tests of long poll in a cluster, for any engine. Call it within `describe`. */
export function longPollCases(engine: Pick<PubSubEngineUnderTest, "createCluster">): void {
  const start = useEndpoints();
  const disposals: (() => Promise<void>)[] = [];
  afterEach(async () => {
    for (const dispose of disposals.splice(0)) await dispose();
  });

  async function cluster(
    longpoll: LongPollOptions = {},
    secrets = [secretKeyBase, secretKeyBase, secretKeyBase],
  ) {
    waiting.length = 0;
    const created = await engine.createCluster();
    disposals.push(() => created.dispose());
    const adapters = secrets.map(() => created.createAdapter());
    const nodes: Listening[] = [];
    for (const [i, pubsub] of adapters.entries()) {
      const sockets = { "/socket": { socket: pollRoutes, longpoll } };
      const secret = secrets[i] ?? secretKeyBase;
      nodes.push(await start({ sockets, pubsub, secretKeyBase: secret, name: `n${i + 1}@test` }));
      await created.connect(pubsub, adapters.slice(0, i));
    }
    const others = secrets.length - 1;
    await until(
      () => nodes.every(({ endpoint }) => endpoint.nodes().length === others),
      "the nodes are linked",
    );
    const [one, two, three] = nodes;
    if (one === undefined || two === undefined || three === undefined)
      throw new Error("three nodes are required");
    return { one, two, three };
  }

  it("handles requests on any node, and keeps the session on its node", async () => {
    const { one, two, three } = await cluster();
    const client = await startPolling(one.port);
    expect((await client.post(join, two.port)).status).toBe(200);
    expect(await client.messages(three.port)).toEqual([joined]);
    const poll = client.messages(two.port);
    await waits(one, 1);
    expect((await client.post(["1", "2", "room:1", "ping", { x: 1 }], three.port)).status).toBe(200);
    expect(await poll).toEqual([answer("1", "2", "room:1", "ok", { x: 1 })]);
    const late = client.messages(two.port);
    await waits(one, 1);
    three.endpoint.broadcast("room:1", "late", {});
    expect(await late).toEqual([[null, null, "room:1", "late", {}]]);
    const counts = [one, two, three].map(({ endpoint }) => endpoint.stats().connections);
    expect(counts).toEqual([1, 0, 0]);
  });

  it("returns 204 for a poll on another node at the end of the window", async () => {
    const { one, two } = await cluster({ windowMs: 500 });
    const client = await startPolling(one.port);
    expect(await client.get(two.port)).toMatchObject({ status: 204, token: client.token, messages: [] });
  });

  it("waits on another node for the join in a post, and handles all lines in order", async () => {
    const { one, two } = await cluster();
    const client = await startPolling(one.port);
    const ping = (i: number) => JSON.stringify(["1", String(i), "room:1", "ping", i]);
    const lines = [["9", "9", "room:wait", "phx_join", {}], join].map((message) => JSON.stringify(message));
    const posted = client.postLines([...lines, ...Array.from({ length: 50 }, (_, i) => ping(i))], two.port);
    await until(() => waiting.length === 1, "join was called");
    waiting[0]?.();
    expect((await posted).status).toBe(200);
    const pongs = Array.from({ length: 50 }, (_, i) => answer("1", String(i), "room:1", "ok", i));
    expect(await client.messages(two.port)).toEqual([answer("9", "9", "room:wait", "ok"), joined, ...pongs]);
  });

  it("handles large messages that wait on another node for a join in the same post", async () => {
    const { one, two } = await cluster();
    const client = await startPolling(one.port);
    const text = "x".repeat(140_000);
    const pings = Array.from({ length: 3 }, (_, i) => ["1", `${i}`, "room:1", "size", text]);
    const messages = [["9", "9", "room:wait", "phx_join", {}], join, ...pings];
    const lines = messages.map((message) => JSON.stringify(message));
    const posted = client.postLines(lines, two.port);
    await until(() => one.endpoint.stats().limits.heldBytesMax === 1, "the limit is reached");
    waiting[0]?.();
    expect((await posted).status).toBe(200);
    const sizes = pings.map(([, ref]) => answer("1", String(ref), "room:1", "ok", text.length + 2));
    expect(await client.messages()).toEqual([answer("9", "9", "room:wait", "ok"), joined, ...sizes]);
  });

  it("returns 408 for a post on another node that is not handled in time", async () => {
    const { one, two } = await cluster({ windowMs: 500, pubsubTimeoutMs: 5_000 });
    const client = await startPolling(one.port);
    const lost = client.get();
    expect((await client.post(["9", "9", "room:wait", "phx_join", {}], two.port)).status).toBe(408);
    await lost;
  });

  it("sends large messages between nodes, in parts if there are many", async () => {
    const { one, two } = await cluster();
    const client = await startPolling(one.port);
    await client.post(join, two.port);
    await client.get(two.port);
    const text = "\u00e4".repeat(100_000);
    const lines = Array.from({ length: 4 }, (_, i) =>
      JSON.stringify(["1", String(i), "room:1", "ping", text]),
    );
    const posted = await client.postLines(lines, two.port);
    expect(posted.status).toBe(200);
    const replies: unknown[] = [];
    let polls = 0;
    while (replies.length < lines.length) {
      replies.push(...(await client.messages(two.port)));
      polls++;
    }
    expect(replies).toEqual(lines.map((_, i) => answer("1", String(i), "room:1", "ok", text)));
    expect(polls).toBeGreaterThan(1);
  });

  it("loses no messages if the client of a poll on another node disconnects", async () => {
    const { one, two } = await cluster();
    const client = await startPolling(one.port);
    await client.post(join);
    const { token = "" } = await client.get();
    const poll = abandonedPoll(two.port, target, token);
    await waits(one, 1);
    await poll.abandon();
    await waits(one, 0);
    one.endpoint.broadcast("room:1", "late", {});
    expect(await client.messages(two.port)).toEqual([[null, null, "room:1", "late", {}]]);
  });

  it("repeats the first answer through another node if it was lost", async () => {
    const { one, two, three } = await cluster();
    const client = await startPolling(one.port);
    await client.post(join);
    expect(await pollWith(two.port, client.token)).toMatchObject({ status: 200 });

    expect(await client.get(three.port)).toMatchObject({ status: 204 });
    expect(await client.messages(three.port)).toEqual([joined]);
    one.endpoint.broadcast("room:1", "next", {});
    expect(await client.messages()).toEqual([[null, null, "room:1", "next", {}]]);
  });

  it("reports the end of a session on all nodes", async () => {
    const { one, two, three } = await cluster();
    const client = await startPolling(one.port, `${target}&id=u1`);
    await client.post(join, two.port);
    await client.get(two.port);
    const poll = client.get(two.port);
    await waits(one, 1);
    three.endpoint.disconnect("u1");
    const ended = await poll;
    expect(ended).toMatchObject({ http: 200, status: 500 });
    expect((await client.post(join, three.port)).status).toBe(410);
    expect(await client.get(two.port)).toMatchObject({ http: 200, status: 500 });
    const next = await pollWith(two.port, client.token);
    expect(next).toMatchObject({ status: 410, messages: [] });
    const again = poller(two.port, target, next.token ?? "");
    expect((await again.post(join, one.port)).status).toBe(200);
    expect(await again.messages(three.port)).toEqual([joined]);
  });

  it("does not wait for a node that has left", async () => {
    const { one, two } = await cluster({ pubsubTimeoutMs: 600_000 });
    const client = await startPolling(one.port);
    await one.endpoint.stop();
    await until(() => two.endpoint.nodes().length === 1, "the other nodes do not list the stopped node");
    expect((await client.post(join, two.port)).status).toBe(410);
    expect((await client.get(two.port)).status).toBe(410);
  });

  it("returns 410 if no node responds for the session in time", async () => {
    const { one, two } = await cluster({ pubsubTimeoutMs: 50, windowMs: 60 });
    const client = await startPolling(one.port);
    await until(() => one.endpoint.stats().connections === 0, "the session has expired");
    expect((await client.post(join, two.port)).status).toBe(410);
    expect((await client.get(two.port)).status).toBe(410);
  });

  it("refuses a token that was signed with another secret", async () => {
    const { one, two } = await cluster({}, [secretKeyBase, "another secret of enough bytes", secretKeyBase]);
    const client = await startPolling(one.port);
    expect((await client.post(join, two.port)).status).toBe(410);
    expect((await client.post(join, one.port)).status).toBe(200);
  });

  it("ends a session at once if its node was the last other one, and is gone", async () => {
    const { one, two, three } = await cluster({ windowMs: 60_000 });
    const client = await startPolling(one.port);
    await client.post(join);
    await client.get();

    await Promise.all([one.endpoint.stop(), three.endpoint.stop()]);
    await until(() => two.endpoint.nodes().length === 0, "the node is alone");

    expect(await client.get(two.port)).toMatchObject({ status: 500 });
  });

  it("ends waiting requests when the endpoint stops, and keeps the session", async () => {
    const { one, two } = await cluster();
    const client = await startPolling(one.port);
    const poll = client.get(two.port);
    await waits(one, 1);
    await two.endpoint.stop();
    expect(await poll).toMatchObject({ http: 200, status: 204, token: client.token });
    await client.post(join);
    expect(await client.messages()).toEqual([joined]);
  });
}
