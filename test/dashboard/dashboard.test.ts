import { afterEach, beforeAll, describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { DASHBOARD_PATH } from "../../src/dashboard/dashboard.js";
import { Follower } from "../../src/dashboard/follower.js";
import { FOLLOW_PREFIX, type FrameLines, VIEW_TOPIC } from "../../src/dashboard/protocol.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { startNode } from "../support/channels/node.js";
import { type ChannelClient, connectChannels, replyFrame } from "../support/clients/channel-client.js";
import { nextJson, openWire, sendJson, type WireClient } from "../support/clients/wire-client.js";
import { memoryEngine } from "../support/engines/memory-engine.js";
import { ask } from "../support/http.js";
import { buildDashboardPage } from "../support/monitoring/dashboard-build.js";
import { type MeasuredEndpoint, sampleOf, startMeasured } from "../support/monitoring/metrics.js";
import { slowTest } from "../support/rounds.js";
import { until } from "../support/wait.js";

beforeAll(buildDashboardPage);

const token = "token-of-at-least-20-bytes";
const nodes: MeasuredEndpoint[] = [];
afterEach(async () => {
  for (const { endpoint } of nodes.splice(0)) await endpoint.stop();
});
async function start(...[listen, options]: Parameters<typeof startMeasured>): Promise<MeasuredEndpoint> {
  const node = await startMeasured({ dashboardToken: token, ...listen }, options);
  nodes.push(node);
  return node;
}

interface HandshakeParts {
  readonly token?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
}

const protocolsOf = (text: string | undefined) =>
  text === undefined
    ? ["phoenix"]
    : ["phoenix", `base64url.bearer.phx.${Buffer.from(text).toString("base64").replaceAll("=", "")}`];

/** Connects with the token in a subprotocol, as the dashboard page does. */
function open(
  port: number,
  { token: shown = token, headers = {} }: HandshakeParts = {},
): Promise<WireClient> {
  return openWire(port, `${DASHBOARD_PATH}/websocket?vsn=2.0.0`, { protocols: protocolsOf(shown), headers });
}

/** Joins a topic of the dashboard, and returns the reply. */
async function join(client: WireClient, topic: string, params: object = {}) {
  await sendJson(client, ["1", "1", topic, "phx_join", params]);
  return nextEvent(client, "phx_reply");
}

/** Returns the payload of the next matching event. */
async function nextEvent(client: WireClient, event: string, matches = (_payload: unknown) => true) {
  for (;;) {
    // A V2 message is an array of five elements.
    const [, , , name, payload] = (await nextJson(client)) as [null, null, string, string, never];
    if (name === event && matches(payload)) return payload as Record<string, never>;
  }
}

async function act(client: WireClient, action: string, payload: object) {
  await sendJson(client, ["1", action, VIEW_TOPIC, action, payload]);
  return nextEvent(client, "phx_reply");
}

const room = channel<{ news: object }>()
  .join(() => ({}))
  .on("say", (ch, payload) => {
    ch.broadcast("news", { payload });
    return {};
  });

async function startTwo() {
  const cluster = await memoryEngine().createCluster();
  const users = socket({ connect: ({ params }) => params, id: ({ assigns }) => `user:${assigns.name}` });
  const options = { sockets: { "/socket": users.channel("room:*", room) } };
  const one = await start({}, { ...options, name: "n1@test", pubsub: cluster.createAdapter() });
  const two = await start({}, { ...options, name: "n2@test", pubsub: cluster.createAdapter() });
  return { one, two };
}

describe("open pages of the dashboard", () => {
  it("are not counted as clients", async () => {
    const node = await start();
    await join(await open(node.port), VIEW_TOPIC);
    await connectChannels(node.port);
    const text = await node.metrics();
    expect(sampleOf(text, 'simurgh_connections{transport="websocket"}')).toBe(1);
    expect(JSON.parse((await ask(node.port, "/health")).body)).toMatchObject({ connections: 1 });
  });
});

describe("access to the dashboard", () => {
  it("is refused with 403 without a valid token, and the page contains no node name", async () => {
    const { port, endpoint } = await start();
    const page = await ask(port, DASHBOARD_PATH);
    expect(page.status).toBe(200);
    expect(page.body).not.toContain(endpoint.name);
    const { "x-simurgh-node": _, ...headers } = page.headers;
    expect(JSON.stringify(headers)).not.toContain(endpoint.name);
    for (const wrong of ["", "x", `${token}x`, token.slice(1), token.toUpperCase(), "x".repeat(5_000)]) {
      await expect(open(port, { token: wrong })).rejects.toThrow("403");
    }
    const elsewhere = { authorization: `Bearer ${token}`, cookie: `token=${token}; authToken=${token}` };
    const bare = openWire(port, `${DASHBOARD_PATH}/websocket?vsn=2.0.0&authToken=${token}&token=${token}`, {
      headers: elsewhere,
    });
    await expect(bare).rejects.toThrow("403");
  });

  it("is refused to pages of other hosts, even with the token", async () => {
    const { port } = await start();
    for (const origin of ["https://evil.example", "null"]) {
      await expect(open(port, { headers: { origin } })).rejects.toThrow("403");
    }
  });

  it("works behind a proxy that ends TLS, or that passes on the host without its port", async () => {
    const { port } = await start();
    for (const origin of ["https://chat.example", "http://chat.example:8080"]) {
      (await open(port, { headers: { origin, host: "chat.example" } })).close();
    }
  });

  it("is not possible through another socket of the node", async () => {
    const { port } = await start();
    const client = await connectChannels(port);
    for (const topic of [VIEW_TOPIC, `${FOLLOW_PREFIX}1`, "phx_dashboard:nodes"]) {
      await client.send("1", "1", topic, "phx_join", {});
      expect(await client.next()).toEqual(
        replyFrame(null, "1", topic, "error", { reason: "unmatched topic" }),
      );
    }
  });

  it("requires a dashboardToken of at least 20 bytes in the options", async () => {
    const { port } = await start({ dashboardToken: undefined });
    expect((await ask(port, DASHBOARD_PATH)).status).toBe(404);
    await expect(open(port)).rejects.toThrow("404");
    await expect(startMeasured({ dashboardToken: "x".repeat(19) })).rejects.toThrow(
      /dashboardToken must have/,
    );
  });
});

describe("the dashboard", () => {
  it("shows the metrics and busiest topics of each node, and removes a stopped node at once", async () => {
    const { one, two } = await startTwo();
    await (await connectChannels(two.port)).join("room:a");
    const client = await open(one.port);
    expect(await join(client, VIEW_TOPIC)).toMatchObject({ response: { node: "n1@test", history: [] } });
    const report = await nextEvent(client, "report", (payload) => Object(payload).name === "n2@test");
    expect(report).toMatchObject({
      totals: { joins: { ok: 1 }, connects: { ok: 1 } },
      rooms: [["room:a", 1, 0]],
    });
    const names = (payload: unknown) => Object(payload).nodes.map(({ name }: { name: string }) => name);
    await nextEvent(client, "fleet", (payload) => names(payload).length === 2);
    await two.endpoint.stop();
    expect(names(await nextEvent(client, "fleet"))).toEqual(["n1@test"]);
  });

  it("works on a single node", async () => {
    const { port, endpoint } = await start();
    const client = await open(port);
    await join(client, VIEW_TOPIC);
    expect(await nextEvent(client, "fleet")).toMatchObject({
      nodes: [{ name: endpoint.name, stage: "ready", values: { connections: 0 } }],
    });
  });

  it("can disconnect clients, publish, and drain a node if another node is ready", async () => {
    const { one, two } = await startTwo();
    const user = await connectChannels(two.port, "name=a");
    await user.join("room:a");
    const client = await open(one.port);
    await join(client, VIEW_TOPIC);
    expect(await act(client, "publish", { topic: "room:a", event: "news", payload: { n: 1 } })).toMatchObject(
      {
        status: "ok",
      },
    );
    expect(await user.next()).toEqual([null, null, "room:a", "news", { n: 1 }]);
    expect(
      await act(client, "publish", { topic: "phx_fleet:status", event: "x", payload: {} }),
    ).toMatchObject({
      status: "error",
    });
    const other = await open(one.port);
    await join(other, VIEW_TOPIC);
    await act(client, "disconnect", { id: "user:a", request: "r1" });
    const reached = new Map<unknown, unknown>();
    while (reached.size < 2) {
      const { request, node, clients } = await nextEvent(other, "reached");
      if (request === "r1") reached.set(node, clients);
    }
    expect(Object.fromEntries(reached)).toEqual({ "n1@test": 0, "n2@test": 1 });
    await until(() => user.wire.closing?.code === 1001, "the client is disconnected");

    expect(await act(client, "drain", { node: "n2@test" })).toMatchObject({ status: "ok" });
    expect(two.endpoint.ready).toBe(false);
    await nextEvent(client, "fleet", (payload) => JSON.stringify(payload).includes("draining"));
    expect(await act(client, "drain", { node: "n1@test" })).toMatchObject({ status: "error" });
    await act(client, "resume", { node: "n2@test" });
    expect(two.endpoint.ready).toBe(true);
  });

  slowTest("does not resume a draining node after the node has begun to stop", async () => {
    const { one, two } = await startTwo();
    const client = await open(one.port);
    await join(client, VIEW_TOPIC);
    const resumable = (canResume: boolean) =>
      nextEvent(client, "report", (report) => {
        const { name, canResume: can } = Object(report);
        return name === "n2@test" && can === canResume;
      });
    await act(client, "drain", { node: "n2@test" });
    await resumable(true);
    // `simurgh node` does this when it receives SIGTERM, and stops when the drain has ended.
    void two.endpoint.drain();
    await act(client, "resume", { node: "n2@test" });
    await resumable(false);
    expect(two.endpoint.ready).toBe(false);
  });
});

/** Waits for `count` frames, and returns them as text without their times. */
async function framesOf(client: WireClient, count: number): Promise<string[]> {
  const found: string[] = [];
  while (found.length < count) {
    const { lines } = (await nextEvent(client, "frames")) as unknown as FrameLines;
    for (const { way, client: name, event, topic, payload } of lines) {
      found.push(
        [way, name ?? "*", topic ?? "-", event, ...(payload === undefined ? [] : [payload])].join(" "),
      );
    }
  }
  return found;
}

describe("following in the dashboard", () => {
  const pushMessage = async (client: ChannelClient) => {
    await client.send("1", "2", "room:a", "say", { body: "secret" });
    await client.next();
    await client.next();
  };

  it("a client of any node shows its frames in both directions, and payloads only on request", async () => {
    const { one, two } = await startTwo();
    const user = await connectChannels(two.port, "name=a");
    await user.join("room:a");
    const [plain, withPayloads] = [await open(one.port), await open(one.port)];
    const params = { kind: "client", name: "user:a" };
    await join(plain, `${FOLLOW_PREFIX}1`, params);
    await join(withPayloads, `${FOLLOW_PREFIX}2`, { ...params, payloads: true });
    await pushMessage(user);
    const head = "user:a room:a";
    const lines = await framesOf(plain, 3);
    expect(lines.toSorted()).toEqual([`in ${head} say`, `out ${head} news`, `out ${head} phx_reply ok`]);
    expect(await framesOf(withPayloads, 3)).toContain(`in ${head} say {"body":"secret"}`);
    user.wire.close();
    expect(await framesOf(plain, 1)).toEqual(["closed user:a - 1006 (by the client)"]);
  });

  it("a client of another node starts and stops sending payloads on request", async () => {
    const { one, two } = await startTwo();
    const user = await connectChannels(two.port, "name=a");
    await user.join("room:a");
    const operator = await open(one.port);
    await join(operator, `${FOLLOW_PREFIX}1`, { kind: "client", name: "user:a" });

    for (const payloads of [true, false]) {
      await sendJson(operator, ["1", "2", `${FOLLOW_PREFIX}1`, "payloads", { payloads }]);
      await nextEvent(operator, "phx_reply");
      await pushMessage(user);
      const lines = await framesOf(operator, 3);
      expect(lines.join().includes("secret")).toBe(payloads);
    }
  });

  it("a client shows its invalid messages without their content", async () => {
    const { one } = await startTwo();
    const operator = await open(one.port);
    await join(operator, `${FOLLOW_PREFIX}1`, { kind: "client", name: "user:a", payloads: true });
    const deep = `${'{"a":'.repeat(50_000)}1${"}".repeat(50_000)}`;
    for (const [text, event] of [
      [`["1","2","room:a","say",${deep}]`, "(JSON nested too deep)"],
      ["{", "(not JSON)"],
    ] as const) {
      const user = await connectChannels(one.port, "name=a");
      await user.wire.send(text);
      const lines: string[] = [];
      while (!lines.some((line) => line.startsWith("in "))) lines.push(...(await framesOf(operator, 1)));
      expect(lines).toContain(`in user:a - ${event}`);
    }
  });

  it("a topic shows each broadcast once, the pushes of its clients, and new joins", async () => {
    const { one, two } = await startTwo();
    const [first, second] = [
      await connectChannels(one.port, "name=a"),
      await connectChannels(two.port, "name=b"),
    ];
    for (const user of [first, second]) await user.join("room:a");
    const client = await open(one.port);
    await join(client, `${FOLLOW_PREFIX}1`, { kind: "topic", name: "room:a" });
    await pushMessage(first);
    const own = ["in user:a room:a say", "out * room:a news", "out user:a room:a phx_reply ok"];
    expect((await framesOf(client, 3)).toSorted()).toEqual(own);
    await (await connectChannels(two.port, "name=c")).join("room:a");
    expect(await framesOf(client, 2)).toEqual([
      "in user:c room:a phx_join",
      "out user:c room:a phx_reply ok",
    ]);
  });

  it("attaches only to followed connections, and detaches afterwards", async () => {
    const users = socket({ connect: ({ params }) => params, id: ({ assigns }) => String(assigns.name) });
    const node = await startNode(users);
    const [followed, other] = await Promise.all(
      ["a", "b"].map((name) => node.connect({ target: `/socket/websocket?vsn=2.0.0&name=${name}` })),
    );
    const attached = () =>
      [followed, other].map((client) => client?.session.attachment(Follower) !== undefined);
    const follower = new Follower(node.core);
    for (let time = 0; time < 2; time++) {
      follower.follow({ to: "phx_dashboard:follow:1", kind: "client", name: "a", payloads: false });
      expect(attached()).toEqual([true, false]);
      expect(node.mount.sessionListeners.size).toBe(1);

      follower.unfollow("phx_dashboard:follow:1");
      expect(attached()).toEqual([false, false]);
      expect(followed?.session.writer.observer).toBeUndefined();
      expect(node.mount.sessionListeners.size).toBe(0);
    }
  });
});
