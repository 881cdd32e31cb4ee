import { describe, expect, it } from "vitest";
import { Handshake, refusals } from "../../src/adapters/mesh/handshake.js";
import { encodeFrame, kinds, wireVersionMin } from "../../src/adapters/mesh/wire.js";
import { startCluster, startNode, untilMeshed } from "../support/engines/mesh-node.js";
import { testSecret } from "../support/engines/pubsub-engines.js";
import { dialLinked, dialRaw, encodeHello, listenRaw, rawHello } from "../support/engines/raw-peer.js";
import { until } from "../support/wait.js";

const otherSecret = "another secret, also long enough";

describe("a node with another secret", () => {
  it("is refused and counted each time, and logged once on each side", async () => {
    const timing = { backoffBaseMs: 2, backoffMaxMs: 5 };
    const a = await startNode("a", { timing });
    const b = await startNode("b", { secret: otherSecret, peers: [`a@${a.address}`], timing });
    await until(() => a.stat("refused_secret") >= 20, "the link is refused 20 times");
    expect(a.mesh.nodes()).toEqual([]);
    expect(b.mesh.nodes()).toEqual([]);
    expect(a.warnings()).toMatchObject([
      { message: "mesh link refused", fields: { reason: refusals.secret, refused_by: "this node" } },
    ]);
    expect(b.warnings()).toMatchObject([
      {
        message: "mesh link refused",
        fields: { remote: a.address, reason: refusals.secret, refused_by: "the peer" },
      },
    ]);
    expect(b.stat("refused_secret")).toBeGreaterThan(10);
  });

  it("does not affect the other nodes", async () => {
    const [a, b] = await startCluster(["a", "b"]);
    await b?.mesh.subscribe("room:1");
    const c = await startNode("c", { secret: otherSecret, peers: [a?.address ?? "", b?.address ?? ""] });
    await until(() => c.stat("refused_secret") >= 2, "both nodes refuse the link");
    a?.say("room:1", "hello");
    await until(() => b?.texts("room:1").length === 1, "the message arrives");
    expect(c.deliveries).toEqual([]);
  });
});

it("a secret that ends with a line break, as from a file, is logged", async () => {
  const a = await startNode("a", { secret: `${otherSecret}\n` });
  expect(a.warnings().map(({ message }) => message)).toEqual(["mesh secret begins or ends with white space"]);
});

describe("during a rotation of the secret", () => {
  it.each([
    ["the old secret", testSecret, "both secrets (old first)", [testSecret, otherSecret]],
    [
      "both secrets (old first)",
      [testSecret, otherSecret],
      "both secrets (new first)",
      [otherSecret, testSecret],
    ],
    ["both secrets (new first)", [otherSecret, testSecret], "the new secret", otherSecret],
  ])("a node with %s links with a node with %s", async (_one, first, _other, second) => {
    const a = await startNode("a", { secret: first });
    const b = await startNode("b", { secret: second, peers: [a.address] });
    await untilMeshed([a, b]);
  });

  it("a node with both secrets (old first) is refused by a node with only the new secret", async () => {
    const a = await startNode("a", { secret: [otherSecret] });
    const b = await startNode("b", { secret: [testSecret, otherSecret], peers: [a.address] });
    await until(() => a.stat("refused_secret") > 0, "the link is refused");
    expect(b.mesh.nodes()).toEqual([]);
  });
});

describe("a client without the secret", () => {
  it("is refused when it sends a message instead of a proof", async () => {
    const a = await startNode("a");
    await a.mesh.subscribe("room:1");
    const peer = await dialRaw(a.address);
    const message = Buffer.concat([Buffer.from([0, 6]), Buffer.from("room:1evil")]);
    peer.send(encodeHello(rawHello("x")), encodeFrame(kinds.message, message));
    expect((await peer.next(kinds.refuse)).toString()).toBe("secret");
    await peer.untilClosed();
    expect(a.stat("refused_secret")).toBe(1);
    expect(a.deliveries).toEqual([]);
    expect(a.stat("messages_in")).toBe(0);
  });

  it("is refused with an empty, short or wrong proof", async () => {
    const a = await startNode("a");
    for (const proof of [[], [1, 2, 3], new Array<number>(32).fill(7), new Array<number>(64).fill(7)]) {
      const peer = await dialRaw(a.address);
      peer.send(encodeHello(rawHello("x")), encodeFrame(kinds.proof, Uint8Array.from(proof)));
      await peer.next(kinds.refuse);
      await peer.untilClosed();
    }
    expect(a.stat("refused_secret")).toBe(4);
    expect(a.warnings()).toHaveLength(1);
  });

  it.each([
    ["an HTTP request", "GET / HTTP/1.1\r\nHost: a\r\n\r\n"],
    ["random data", Buffer.from(Array.from({ length: 4_000 }, (_, i) => (i * 7919) % 251))],
    ["a frame length of 1 GiB", Buffer.from([0x40, 0, 0, 0, 1])],
    ["a hello above the limit", encodeFrame(1, Buffer.alloc(2_000))],
    ["an empty frame", Buffer.from([0, 0, 0, 0])],
    ["an incomplete hello", encodeFrame(kinds.hello, Uint8Array.from([1, 1, 5]))],
    ["a hello without a name", encodeHello(rawHello(""))],
    ["a name with a line break", encodeHello(rawHello("a\nb"))],
    ["a heartbeat before the handshake", encodeFrame(kinds.heartbeat)],
  ])("is disconnected and counted when it sends %s", async (_what, bytes) => {
    const [a, b] = await startCluster(["a", "b"]);
    await b?.mesh.subscribe("room:1");
    const peer = await dialRaw(a?.address ?? "");
    peer.send(bytes);
    await peer.untilClosed();
    const count = (a?.stat("protocol_faults") ?? 0) + (a?.stat("refused_protocol") ?? 0);
    expect(count).toBe(1);
    expect(a?.warnings()).toHaveLength(1);
    a?.say("room:1", "hello");
    await until(() => b?.texts("room:1").length === 1, "the message arrives");
    expect(b?.events.filter(({ type }) => type === "node_down")).toEqual([]);
  });

  it("is disconnected after handshakeTimeoutMs when it sends one byte at a time", async () => {
    const a = await startNode("a", { timing: { handshakeTimeoutMs: 100 } });
    const peer = await dialRaw(a.address);
    const opening = encodeHello(rawHello("slow"));
    let sent = 0;
    const timer = setInterval(() => {
      if (sent < opening.length - 1) peer.send(opening.subarray(sent, sent + 1));
      sent += 1;
    }, 5);
    await peer.untilClosed();
    clearInterval(timer);
    expect(a.stat("handshakes_timed_out")).toBe(1);
    expect(a.warnings("handshake timeout")).toHaveLength(1);
    await until(() => a.stat("handshakes_open") === 0, "the handshake is closed");
  });

  it("cannot block new links with idle connections above handshakesMax", async () => {
    const a = await startNode("a", { limits: { handshakesMax: 4 } });
    const idle = await Promise.all(Array.from({ length: 12 }, () => dialRaw(a.address)));
    await until(() => a.stat("handshakes_evicted") === 8, "the oldest connections are closed");
    expect(a.stat("handshakes_open")).toBe(4);
    const b = await startNode("b", { peers: [a.address] });
    await untilMeshed([a, b]);
    await until(() => idle.filter(({ closed }) => closed).length >= 8, "the clients are disconnected");
  });
});

describe("the proof of a handshake", () => {
  it("is refused on another connection", async () => {
    const a = await startNode("a");
    const hello = encodeHello(rawHello("x"));
    const first = await dialRaw(a.address);
    first.send(hello);
    // Creates a proof that is valid for the first connection.
    const acceptorHello = await first.next(kinds.hello);
    const node = new Handshake({
      role: "dialer",
      self: rawHello("x"),
      secrets: [testSecret],
      expectedNames: [],
    });
    const proof = node.receive(kinds.hello, acceptorHello) ?? "";
    const replay = await dialRaw(a.address);
    replay.send(node.hello, proof);
    expect((await replay.next(kinds.refuse)).toString()).toBe("secret");
    await replay.untilClosed();
  });

  it("is refused when the node receives its own hello and proof", async () => {
    const server = await listenRaw();
    const a = await startNode("a", { peers: [server.address], timing: { startTimeoutMs: 20 } });
    const dialled = await until(() => server.peers[0], "the node dials");
    const hello = await dialled.next(kinds.hello);
    dialled.send(encodeFrame(kinds.hello, hello));
    dialled.send(encodeFrame(kinds.proof, await dialled.next(kinds.proof)));
    expect((await dialled.next(kinds.refuse)).toString()).toBe("secret");
    expect(a.mesh.nodes()).toEqual([]);
    // The node dials again, because the address is not proven to be its own.
    await until(() => server.peers.length > 1, "the node dials again");
  });

  it("is refused when the node receives its own proof with another hello", async () => {
    const server = await listenRaw();
    const a = await startNode("a", { peers: [server.address], timing: { startTimeoutMs: 20 } });
    const dialled = await until(() => server.peers[0], "the node dials");
    await dialled.next(kinds.hello);
    dialled.send(encodeHello(rawHello("x")));
    const proof = await dialled.next(kinds.proof);
    dialled.send(encodeFrame(kinds.proof, proof));
    expect((await dialled.next(kinds.refuse)).toString()).toBe("secret");
    expect(a.stat("refused_secret")).toBe(1);
  });

  it("depends on every field of both hellos", () => {
    const dialerHello = rawHello("d");
    const acceptorHello = rawHello("c");
    const proofOver = (dialer: typeof dialerHello, acceptor: typeof acceptorHello) => {
      const side = new Handshake({
        role: "dialer",
        self: dialer,
        secrets: [testSecret],
        expectedNames: [],
      });
      const proof = side.receive(kinds.hello, encodeHello(acceptor).subarray(5));
      return proof?.toString("hex");
    };
    const other = rawHello("other");
    const changes = [
      { name: "e" },
      { nonce: other.nonce },
      { incarnation: other.incarnation },
      { version: 9 },
      { frameBytesMax: 9_999_999 },
    ];
    const proofs = [
      proofOver(dialerHello, acceptorHello),
      proofOver(acceptorHello, dialerHello),
      ...changes.map((change) => proofOver({ ...dialerHello, ...change }, acceptorHello)),
      ...changes.map((change) => proofOver(dialerHello, { ...acceptorHello, ...change })),
    ];
    expect(proofs.every((proof) => proof?.length === 2 * (5 + 32))).toBe(true);
    expect(new Set(proofs).size).toBe(proofs.length);
  });
});

describe("a node with another version of the protocol", () => {
  it("is linked if it is newer", async () => {
    const a = await startNode("a");
    await dialLinked(a.address, "b", { version: 9 });
    expect(a.stat("links_open")).toBe(1);
  });

  it("is refused if it is too old, and the log names the fix", async () => {
    const a = await startNode("a");
    const peer = await dialRaw(a.address);
    const self = rawHello("b", { version: wireVersionMin - 1 });
    peer.send(new Handshake({ role: "dialer", self, secrets: [testSecret], expectedNames: [] }).hello);

    await until(() => a.stat("refused_version") === 1, "the link is refused");
    expect(a.stat("links_open")).toBe(0);
    expect(JSON.stringify(a.warnings())).toContain("upgrade one release at a time");
  });
});

describe("an authenticated peer", () => {
  it("cannot send messages before it has accepted the connection", async () => {
    const server = await listenRaw();
    const a = await startNode("a", { peers: [server.address], timing: { startTimeoutMs: 20 } });
    await a.mesh.subscribe("room:1");
    const dialled = await until(() => server.peers[0], "the node dials");
    const acceptor = new Handshake({
      role: "acceptor",
      self: rawHello("b"),
      secrets: [testSecret],
      expectedNames: [],
    });
    for (const kind of [kinds.hello, kinds.proof]) {
      dialled.send(acceptor.receive(kind, await dialled.next(kind)) ?? "");
    }
    const message = Buffer.concat([Buffer.from([0, 6]), Buffer.from("room:1early")]);
    dialled.send(encodeFrame(kinds.message, message));
    await dialled.untilClosed();
    expect([a.stat("protocol_faults"), a.deliveries]).toEqual([1, []]);
  });

  it.each([
    ["an oversize frame", Buffer.from([0x7f, 0xff, 0xff, 0xff, kinds.message])],
    ["an unknown kind", encodeFrame(77)],
    ["an accept frame on a connection that it dialled", encodeFrame(kinds.accept)],
    ["an incomplete message", encodeFrame(kinds.message, Uint8Array.from([1]))],
    [
      "a message with a topic length above its size",
      encodeFrame(kinds.message, Uint8Array.from([0, 9, 120])),
    ],
    ["an interest that is not JSON", encodeFrame(kinds.interest, Uint8Array.from([1, 2, 3]))],
    ["an interest without topics", encodeFrame(kinds.interest, '{"sequence":1}')],
    [
      "an interest in a topic that is not a string",
      encodeFrame(kinds.interest, '{"sequence":1,"changes":[-5]}'),
    ],
    ["a malformed acknowledgement", encodeFrame(kinds.interestAck, Uint8Array.from([1]))],
  ])("is disconnected and logged once when it sends %s", async (_what, bytes) => {
    const [a, c] = await startCluster(["a", "c"]);
    await c?.mesh.subscribe("room:1");
    const peer = await dialLinked(a?.address ?? "", "b");
    peer.send(bytes);
    await peer.untilClosed();
    expect(a?.stat("protocol_faults")).toBe(1);
    expect(a?.warnings()).toMatchObject([
      { message: "mesh link closed after a protocol fault", fields: { node: "b" } },
    ]);
    a?.say("room:1", "hello");
    await until(() => c?.texts("room:1").length === 1, "the message arrives");
  });
});
