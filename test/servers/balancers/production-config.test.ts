import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect as connectHttp2, type IncomingHttpHeaders } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Socket, type SocketConnectOption } from "phoenix";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { WebSocket } from "ws";
import { startGuarded } from "../../../src/cli/balancer/haproxy/guarded-child.js";
import { ask as askHaproxy } from "../../../src/cli/balancer/haproxy/runtime-socket.js";
import { Authority } from "../../support/auth/certificates.js";
import { startBackend } from "../../support/balancer/backend.js";
import { expectOnlyPollsClosed } from "../../support/balancer/silent-server.js";
import { expectAbandonedHandshakeClosed } from "../../support/balancer/waiting-handshake.js";
import { deployText } from "../../support/deployment/files.js";
import { ask, freePort } from "../../support/http.js";
import { fixture, simurgh } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { frame } from "../../support/transports/raw-websocket.js";
import { until } from "../../support/wait.js";

const [haproxy, openssl] = [requireServer("haproxy"), requireServer("openssl")];
const config = deployText("haproxy/production.cfg");
const folder = mkdtempSync(join(tmpdir(), "simurgh test "));
const socketPath = join(folder, "haproxy.sock");
const certificate = join(folder, "site.pem");
const local = "127.0.0.1";

let authority: Authority | undefined;
beforeAll(() => {
  if (openssl.missing) return;
  authority = new Authority(openssl.path);
  const { cert, key } = authority.issue(`IP:${local}`);
  writeFileSync(certificate, cert + key);
});
afterAll(() => {
  authority?.dispose();
  rmSync(folder, { recursive: true });
});

const toFree: (() => unknown)[] = [];
afterEach(async () => {
  for (const free of toFree.splice(0).reverse()) await free();
});

/** Starts HAProxy with the config. Replaces its addresses, files and the texts in `changes`. */
async function startProduction(ports: readonly number[], changes: Readonly<Record<string, string>> = {}) {
  const [port, metrics] = [await freePort(), await freePort()];
  const replaced = {
    "0.0.0.0:443": `${local}:${port}`,
    "127.0.0.1:8405": `${local}:${metrics}`,
    "/etc/haproxy/site.pem": certificate,
    "/run/haproxy/admin.sock": socketPath,
    "10.0.0.1:4000": `${local}:${ports[0]}`,
    "10.0.0.2:4000": `${local}:${ports[1] ?? ports[0]}`,
    "check port 4001": "check",
    "maxconn 20000": "maxconn 500",
    "maxconn 10000": "maxconn 400",
    ...changes,
  };
  let text = config;
  for (const [from, to] of Object.entries(replaced)) text = text.replaceAll(from, to);
  const path = join(folder, "haproxy.cfg");
  writeFileSync(path, text);
  execFileSync(haproxy.path, ["-c", "-f", path], { stdio: "pipe" });
  const lines: string[] = [];
  const running = startGuarded([haproxy.path, "-db", "-f", path], (line) => lines.push(line));
  toFree.push(() => running.stop());
  const answer = () => askHaproxy(socketPath, "show info");
  await until(async () => (await answer()).includes(`Pid: ${running.pid}\n`), "HAProxy responds");
  return { port, metrics, lines };
}

describe.skipIf(haproxy.missing || openssl.missing)("deploy/haproxy/production.cfg", () => {
  test("has a comment for each line", () => {
    const lines = config.split("\n");
    for (const [at, line] of lines.entries()) {
      if (!/^\s*(#|$)/.test(line)) expect(lines[at - 1], line).toMatch(/^\s*# \S/);
    }
  });

  test("gives nodes that are added later the weight of the others", async () => {
    await startProduction([await freePort()]);
    const command = /add server .*/.exec(config)?.[0].replace("10.0.0.3", local) ?? "";
    await askHaproxy(socketPath, command);
    const weights = ["1_n1", "3_n3"].map((name) => askHaproxy(socketPath, `get weight websocket/${name}`));
    expect(await Promise.all(weights)).toEqual(Array(2).fill("100 (initial 100)\n\n"));
  });

  test("adds nodes with all settings of default-server, which HAProxy does not apply to them", () => {
    const command = /add server .*/.exec(config)?.[0] ?? "";
    const settings = [...config.matchAll(/^ +default-server (?!init-addr)(.*)/gm)].map(
      ([, text = ""]) => text,
    );
    expect(settings.filter((text) => !command.includes(text))).toEqual([]);
  });

  test("tells a node that a client has given up its handshake", () =>
    expectAbandonedHandshakeClosed(async (nodePort) => {
      const withoutTls = { [` ssl crt "${certificate}" alpn h2,http/1.1`]: "" };
      return (await startProduction([nodePort], withoutTls)).port;
    }));

  test("closes the polls of a node that is down, but no other request", async () => {
    const node = await startBackend("n1");
    toFree.push(() => node.die());
    const { port } = await startProduction([node.port], {
      [` ssl crt "${certificate}" alpn h2,http/1.1`]: "",
    });

    await expectOnlyPollsClosed(node, async (path) => (await ask(port, path)).status);
  });

  test("accepts clients over TLS, also with WebSockets over HTTP/2", async () => {
    const ports = [await freePort(), await freePort()];
    const nodes = ports.map((port, at) =>
      simurgh(["node", fixture("room-app.mjs"), "--name", `n${at + 1}@${local}`, "--port", `${port}`]),
    );
    for (const node of nodes) toFree.push(() => void node.child.kill("SIGKILL"));
    for (const node of nodes) await node.line("n");
    const { port, metrics, lines } = await startProduction(ports);
    expect((await ask(metrics, "/metrics")).body).toContain("haproxy_server_status");
    const ca = authority?.ca;

    class Secure extends WebSocket {
      constructor(url: string, protocols: string[]) {
        super(url, protocols, { ca });
      }
    }
    // `ws` has the interface of a browser's WebSocket.
    const transport = Secure as unknown as SocketConnectOption["transport"];
    const seen = new Set<string>();
    for (let at = 0; at < 2; at++) {
      const client = new Socket(`wss://${local}:${port}/socket`, {
        transport,
        params: { token: "a-secret" },
      });
      client.connect();
      toFree.push(() => client.disconnect());
      const node = await new Promise<string>((resolve, reject) => {
        const joining = client.channel("room:lobby").join();
        joining.receive("ok", (answer) => resolve(answer.node)).receive("error", reject);
      });
      seen.add(node);
    }
    expect([...seen].sort()).toEqual([`n1@${local}`, `n2@${local}`]);

    const session = connectHttp2(`https://${local}:${port}`, { ca });
    toFree.push(() => session.destroy());
    const settled = new Promise<boolean>((resolve) => {
      session.on("remoteSettings", ({ enableConnectProtocol }) => resolve(enableConnectProtocol === true));
    });
    expect(await settled).toBe(true);
    const get = session.request({ ":path": "/hello" });
    const head = await new Promise<IncomingHttpHeaders>((resolve) => get.on("response", resolve));
    expect([head[":status"], head["x-simurgh-node"]]).toEqual([200, undefined]);
    const stream = session.request({
      ":method": "CONNECT",
      ":protocol": "websocket",
      ":scheme": "https",
      ":path": "/socket/websocket?vsn=2.0.0",
      ":authority": `${local}:${port}`,
      "sec-websocket-version": "13",
    });
    let received = "";
    stream.on("data", (bytes) => {
      received += String(bytes);
    });
    expect(await new Promise((resolve) => stream.on("response", (head) => resolve(head[":status"])))).toBe(
      200,
    );
    stream.write(frame('["1","1","room:lobby","phx_join",{}]'));
    await until(() => received.includes("phx_reply"), "the join reply over HTTP/2");
    // HAProxy logs a WebSocket when it is closed.
    await until(() => lines.some((line) => line.includes("GET /hello")), "requests are logged");
    expect(lines.join("\n")).not.toContain("a-secret");
  });

  test("returns 429 above the rate limit of an address", async () => {
    const backend = await startBackend("n1");
    toFree.push(() => backend.die());
    const { port } = await startProduction([backend.port], {
      "sc_http_req_rate(0) gt 2000": "sc_http_req_rate(0) gt 20",
    });
    const session = connectHttp2(`https://${local}:${port}`, { ca: authority?.ca });
    toFree.push(() => session.destroy());
    const statuses: unknown[] = [];
    for (let at = 0; at < 30; at++) {
      const request = session.request({ ":path": "/" });
      statuses.push(
        await new Promise((resolve) => request.on("response", (head) => resolve(head[":status"]))),
      );
      request.resume();
    }
    expect(statuses.filter((status) => status === 200)).toHaveLength(20);
    expect(statuses.at(-1)).toBe(429);
  });
});
