import { afterEach, describe, expect, it } from "vitest";
import type { NodeLimits } from "../../src/options/node-limits.js";
import type { ConnectDecision } from "../../src/sockets/connect-decision.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { type FakeNode, handshake, startNode, tryConnect, turn } from "../support/channels/node.js";

let node: FakeNode;
/** Calls of `connect`, in order. */
let calls: { readonly name: string; readonly accept: () => void }[];

async function start(limits: Partial<NodeLimits>): Promise<void> {
  calls = [];
  const users = socket({
    connect: ({ params }) =>
      new Promise<object>((resolve) => {
        calls.push({ name: String(params.name), accept: () => resolve({}) });
      }),
  });
  const guards = { limits, trustedProxies: undefined };
  node = await startNode(users, { guards, connectTimeoutMs: 60_000 });
}

afterEach(() => node.core.stop());

function connect(name: string, client = new AbortController()): Promise<ConnectDecision> {
  const target = `/socket/websocket?vsn=2.0.0&name=${name}`;
  return Promise.resolve(tryConnect(node, handshake({ target, gone: client.signal })));
}

const names = () => calls.map(({ name }) => name);
const acceptClient = async (name: string): Promise<void> => {
  calls.find((call) => call.name === name)?.accept();
  await turn();
  await turn();
};

describe("handshakes above handshakesMax", () => {
  it("wait, first in, first out", async () => {
    await start({ handshakesMax: 2 });
    const all = ["a", "b", "c", "d", "e"].map((name) => connect(name));
    await turn();
    expect(names()).toEqual(["a", "b"]);
    await acceptClient("b");
    expect(names()).toEqual(["a", "b", "c"]);
    for (const name of ["a", "c", "d", "e"]) await acceptClient(name);
    expect((await Promise.all(all)).map(({ kind }) => kind)).toEqual(Array(5).fill("accepted"));
    expect(names()).toEqual(["a", "b", "c", "d", "e"]);
    expect(node.core.guards.handshakes.inUse).toBe(0);
    expect(node.core.guards.reports.exceededBy.counts.handshakesMax).toBe(3);
  });

  it("come before newer handshakes", async () => {
    await start({ handshakesMax: 1 });
    void connect("a");
    void connect("b");
    await turn();
    calls[0]?.accept();
    void connect("c");
    await turn();
    await turn();
    expect(names()).toEqual(["a", "b"]);
  });

  it("are refused with 503 and retry-after above handshakeQueueMax", async () => {
    await start({ handshakesMax: 1, handshakeQueueMax: 1 });
    void connect("a");
    void connect("b");
    const decision = await connect("c");
    expect(decision).toEqual({ kind: "refused", answer: { status: 503, headers: { "retry-after": "5" } } });
    expect(node.core.guards.reports.exceededBy.counts.handshakeQueueMax).toBe(1);
    expect(node.logger.lines.map(({ fields }) => fields.limit)).toEqual([
      "handshakesMax",
      "handshakeQueueMax",
    ]);
  });

  it("are refused with 503 after handshakeWaitMs", async () => {
    await start({ handshakesMax: 1, handshakeWaitMs: 5_000 });
    void connect("a");
    const expired = connect("b");
    await node.clock.advance(4_000);
    const later = connect("c");
    await node.clock.advance(1_500);
    expect(await expired).toMatchObject({ kind: "refused", answer: { status: 503 } });
    await acceptClient("a");
    await acceptClient("c");
    expect((await later).kind).toBe("accepted");
    expect(node.core.guards.reports.exceededBy.counts.handshakeWaitMs).toBe(1);
    expect(node.clock.pending, "only the liveness checks have a timer").toBe(1);
  });

  it("leave the queue when their client disconnects", async () => {
    await start({ handshakesMax: 1, handshakeQueueMax: 1 });
    void connect("a");
    const client = new AbortController();
    const gone = connect("b", client);
    client.abort();
    await node.clock.advance(100);
    expect(await gone).toMatchObject({ kind: "refused" });
    void connect("c");
    await acceptClient("a");
    expect(names()).toEqual(["a", "c"]);
  });

  it("are refused when the node stops", async () => {
    await start({ handshakesMax: 1 });
    void connect("a");
    const waiting = connect("b");
    await node.core.stop();
    expect(await waiting).toMatchObject({ kind: "refused", answer: { status: 503 } });
    expect(await connect("c")).toMatchObject({ kind: "refused", answer: { status: 503 } });
  });
});

describe("many handshakes at once", () => {
  it("start for at most 2 ms per turn of the event loop, in order", async () => {
    const order: string[] = [];
    const users = socket({
      connect: ({ params }) => {
        order.push(String(params.name));
        node.clock.skip(0.1);
        return {};
      },
    });
    node = await startNode(users);
    const clients = Array.from({ length: 2_000 }, (_, i) => String(i));
    const decisions = clients.map((name) => connect(name));
    expect(order.length).toBeLessThanOrEqual(21);
    expect((await Promise.all(decisions)).every(({ kind }) => kind === "accepted")).toBe(true);
    expect(order).toEqual(clients);
  });
});

describe("a handshake", () => {
  it("releases its permit if the origin check throws", async () => {
    const checkOrigin = (): boolean => {
      throw new Error("no");
    };
    const guards = { limits: { handshakesMax: 1 }, trustedProxies: undefined };
    node = await startNode(socket(), { guards, checkOrigin });
    for (let i = 0; i < 3; i++) {
      const headers = { host: "a.example", origin: "http://a.example" };
      expect(await tryConnect(node, handshake({ headers }))).toMatchObject({ answer: { status: 500 } });
    }
    expect(node.core.guards.handshakes.inUse).toBe(0);
  });
});
