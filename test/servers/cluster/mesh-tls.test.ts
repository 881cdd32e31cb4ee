import net from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Certificates, type MeshTls } from "../../../src/adapters/mesh/certificates.js";
import { mesh } from "../../../src/adapters/mesh/mesh.js";
import { Authority } from "../../support/auth/certificates.js";
import {
  keepingLogger,
  type LogLine,
  startCluster,
  startNode,
  untilMeshed,
} from "../../support/engines/mesh-node.js";
import { testSecret } from "../../support/engines/pubsub-engines.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const openssl = requireServer("openssl");
const quick = { backoffBaseMs: 5, backoffMaxMs: 50 };

describe.skipIf(openssl.missing)("a mesh over TLS", () => {
  let authority: Authority;
  let otherAuthority: Authority;
  let loopback: MeshTls;

  beforeAll(() => {
    authority = new Authority(openssl.path);
    otherAuthority = new Authority(openssl.path);
    loopback = { ca: authority.ca, ...authority.issue("IP:127.0.0.1") };
  });

  afterAll(() => {
    authority.dispose();
    otherAuthority.dispose();
  });

  it("delivers messages of all sizes in order", async () => {
    const [a, b, c] = await startCluster(["a", "b", "c"], { tls: loopback });
    await Promise.all([b?.mesh.subscribe("room:1"), c?.mesh.subscribe("room:1")]);
    // Several megabytes in several turns detect a buffer that is reused too early.
    const sent = Array.from(
      { length: 1_000 },
      (_, i) => `${i} ${String.fromCharCode(97 + (i % 26)).repeat(i * 4)}`,
    );
    sent.push("y".repeat(1_048_576));
    for (const [i, text] of sent.entries()) {
      a?.say("room:1", text);
      if (i % 40 === 39) await new Promise((resolve) => setImmediate(resolve));
    }
    for (const node of [b, c]) {
      await until(() => node?.deliveries.length === sent.length, "all messages arrive");
      expect(node?.texts("room:1").every((text, i) => text === sent[i])).toBe(true);
    }
  });

  it("encrypts the messages", async () => {
    const a = await startNode("a", { tls: loopback });
    let captured = Buffer.alloc(0);
    const [host, port] = a.address.split(":");
    const proxy = net.createServer((client) => {
      const server = net.connect({ host, port: Number(port) });
      for (const [from, to] of [
        [client, server],
        [server, client],
      ] as const) {
        from.on("error", () => to.destroy());
        from.on("data", (bytes) => {
          captured = Buffer.concat([captured, bytes]);
          to.write(bytes);
        });
        from.on("close", () => to.destroy());
      }
    });
    await new Promise<void>((resolve) => void proxy.listen(0, "127.0.0.1", resolve));
    const proxyPort = (proxy.address() as net.AddressInfo).port;
    const b = await startNode("b", { tls: loopback, peers: [`127.0.0.1:${proxyPort}`] });
    await untilMeshed([a, b]);
    await b.mesh.subscribe("room:whispered");
    a.say("room:whispered", "a word");
    await until(() => b.deliveries.length === 1, "the message arrives");
    expect(captured.length).toBeGreaterThan(1_000);
    for (const word of ["incarnation", "whispered", "a word"]) expect(captured.includes(word)).toBe(false);
    proxy.close();
  });

  it("refuses a node without a certificate of the authority, and logs it once", async () => {
    const a = await startNode("a", { tls: loopback, timing: quick });
    const { cert, key } = otherAuthority.issue("IP:127.0.0.1");
    const b = await startNode("b", {
      tls: { ca: authority.ca, cert, key },
      timing: quick,
      peers: [a.address],
    });
    await until(() => a.stat("tls_faults") >= 3, "the link is refused three times");
    expect(a.mesh.nodes()).toEqual([]);
    expect(a.warnings()).toHaveLength(1);
    expect(b.mesh.nodes()).toEqual([]);
  });

  it("does not require a certificate of the dialling node when mutual is false", async () => {
    const oneSided = { ...loopback, mutual: false };
    const { cert, key } = otherAuthority.issue("IP:127.0.0.1");
    const a = await startNode("a", { tls: oneSided, timing: quick });
    const b = await startNode("b", {
      tls: { ca: authority.ca, cert, key },
      peers: [a.address],
      timing: quick,
    });
    await untilMeshed([a, b]);
    const c = await startNode("c", {
      tls: { ca: authority.ca, cert, key },
      peers: [a.address],
      secret: "not the secret of the others",
    });
    await until(() => a.stat("refused_secret") > 0, "the link is refused");
    expect(c.mesh.nodes()).toEqual([]);
  });

  it("does not link with a node if its certificate has another authority or name", async () => {
    const faults = [
      { ca: authority.ca, ...otherAuthority.issue("IP:127.0.0.1"), mutual: false },
      { ca: authority.ca, ...authority.issue("DNS:elsewhere.test"), mutual: false },
    ];
    for (const tls of faults) {
      const a = await startNode("a", { tls, timing: quick });
      const timing = { ...quick, unreachableGraceMs: 1 };
      const b = await startNode("b", { tls: loopback, timing, peers: [a.address] });
      await until(() => b.stat("dials_failed") >= 3, "three dials fail");
      expect(b.mesh.nodes()).toEqual([]);
      expect(b.warnings()).toHaveLength(1);
    }
  });

  it("allows one certificate for all nodes with serverName", async () => {
    const tls = { ca: authority.ca, ...authority.issue("DNS:mesh.test"), serverName: "mesh.test" };
    const nodes = await startCluster(["a", "b"], { tls });
    expect(nodes.map((node) => node.warnings())).toEqual([[], []]);
  });

  it("does not link with a node without TLS, and logs it once", async () => {
    const secure = await startNode("a", { tls: loopback, timing: quick });
    const plain = await startNode("b", { timing: quick, peers: [secure.address] });
    await until(() => secure.stat("tls_faults") >= 3, "the link is refused three times");
    expect(secure.warnings()).toHaveLength(1);
    secure.mesh.connect(plain.address);
    await until(() => plain.stat("protocol_faults") >= 3, "the link is refused three times");
    expect(plain.warnings("not a mesh peer")).toHaveLength(1);
  });

  it("uses renewed certificates for new links, and keeps the old links", async () => {
    const renewed = { ca: otherAuthority.ca, ...otherAuthority.issue("IP:127.0.0.1") };
    let current = loopback;
    const a = await startNode("a", { tls: () => current, timing: quick });
    const b = await startNode("b", { tls: loopback, timing: quick, peers: [a.address] });
    await untilMeshed([a, b]);
    // A renewal that is not complete has no effect.
    current = { ...renewed, key: loopback.key };
    const c = await startNode("c", { tls: () => renewed, timing: quick, peers: [a.address] });
    await until(() => a.stat("tls_faults") > 0, "the link is refused");
    current = renewed;
    await until(() => a.mesh.nodes().length === 2, "the new link is open");
    a.mesh.connect(c.address);
    expect([a, b].flatMap(({ events }) => events.filter(({ type }) => type === "node_down"))).toEqual([]);
  });

  it("logs once a day that a certificate expires soon", () => {
    const certificates = new Certificates(loopback);
    const lines: LogLine[] = [];
    const dayMs = 86_400_000;
    for (const days of [0, 1.7, 1.8, 2.5, 2.8, 3.6]) {
      certificates.report(Date.now() + days * dayMs, keepingLogger(lines));
    }
    expect(lines.map(({ level, message }) => `${level} ${message}`)).toEqual([
      "warn mesh certificate expires soon",
      "error mesh certificate has expired: new links fail",
    ]);
  });

  it("fails to start if the certificates cannot be read", () => {
    const read = () => {
      throw new Error("ENOENT");
    };
    expect(() => mesh({ secret: testSecret, tls: read })).toThrow("tls: Error: ENOENT");
  });

  it("closes unfinished handshakes when it stops", async () => {
    const a = await startNode("a", { tls: loopback });
    const [host, port] = a.address.split(":");
    const client = net.connect({ host, port: Number(port) });
    client.on("error", () => {});
    await until(() => client.readyState === "open", "the connection is open");
    await a.mesh.stop();
    await until(() => client.destroyed, "the connection is closed");
  });
});
