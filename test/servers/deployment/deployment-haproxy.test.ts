import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { startBackend } from "../../support/balancer/backend.js";
import { expectOnlyPollsClosed } from "../../support/balancer/silent-server.js";
import { expectAbandonedHandshakeClosed } from "../../support/balancer/waiting-handshake.js";
import { deployText } from "../../support/deployment/files.js";
import { DnsServer } from "../../support/discovery/dns-server.js";
import { ask, freePort } from "../../support/http.js";
import { startProgram } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const haproxy = requireServer("haproxy");
const config = deployText("haproxy/haproxy.cfg");

const cleanUp: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of cleanUp.splice(0).toReversed()) await step();
});

function writeConfig(text: string): string {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-test-"));
  cleanUp.push(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "haproxy.cfg");
  writeFileSync(path, text);
  return path;
}

describe.skipIf(haproxy.missing)("the config of HAProxy for docker-compose.yml", () => {
  test("is valid, and causes no warnings", () => {
    const output = execFileSync(haproxy.path, ["-c", "-V", "-f", writeConfig(config)], {
      encoding: "utf8",
      stdio: "pipe",
    });
    expect(output).not.toContain("WARNING");
  });

  test("finds all nodes by DNS, also later ones, and skips a node that is not ready", async () => {
    const [port, nodePort] = [await freePort(), await freePort()];
    const dns = new DnsServer();
    await dns.open();
    cleanUp.push(() => dns.close());
    const hosts = ["127.0.0.2", "127.0.0.3", "127.0.0.4"];
    const ready = new Map<string, number>();
    for (const host of hosts) await startNode(host, nodePort, ready);
    dns.replies.set("A node", hosts.slice(0, 2));
    dns.replies.set("AAAA node", []);
    startHaproxy(port, nodePort, dns.address);

    const respondingHost = async () => (await ask(port).catch(() => ({ body: "" }))).body;
    await untilAllRespond(respondingHost, hosts.slice(0, 2));
    dns.replies.set("A node", hosts);
    await untilAllRespond(respondingHost, hosts);

    ready.set("127.0.0.2", 503);
    const used: string[] = [];
    await until(async () => {
      used.push(await respondingHost());
      return used.length > 20 && !used.slice(-20).includes("127.0.0.2");
    }, "the node that is not ready is not used");
    expect(new Set(used.slice(-20))).toEqual(new Set(hosts.slice(1)));
  });

  test("tells a node that a client has given up its handshake", () =>
    expectAbandonedHandshakeClosed(async (nodePort) => {
      const [port, dns] = [await freePort(), new DnsServer()];
      await dns.open();
      cleanUp.push(() => dns.close());
      dns.replies.set("A node", ["127.0.0.1"]);
      dns.replies.set("AAAA node", []);
      startHaproxy(port, nodePort, dns.address);
      return port;
    }));

  test("closes the polls of a node that is down, but no other request", async () => {
    const [port, node, dns] = [await freePort(), await startBackend("n1"), new DnsServer()];
    await dns.open();
    cleanUp.push(
      () => dns.close(),
      () => node.die(),
    );
    dns.replies.set("A node", ["127.0.0.1"]);
    dns.replies.set("AAAA node", []);
    startHaproxy(port, node.port, dns.address);

    await expectOnlyPollsClosed(node, async (path) => (await ask(port, path)).status);
  });
});

/** Starts a node that returns its address. `ready` has the status of its health checks. */
async function startNode(host: string, port: number, ready: ReadonlyMap<string, number>): Promise<void> {
  const server = createServer((request, response) => {
    response.statusCode = request.url === "/ready" ? (ready.get(host) ?? 200) : 200;
    response.end(host);
  });
  server.listen(port, host);
  await once(server, "listening");
  cleanUp.push(() => {
    server.closeAllConnections();
    return new Promise((resolve) => server.close(resolve));
  });
}

/** Runs the config with the addresses of the test, and with a lower limit of connections. */
function startHaproxy(port: number, nodePort: number, nameServer: string): void {
  const text = config
    .replace("maxconn 20000", "maxconn 500")
    .replace("parse-resolv-conf", `nameserver dns ${nameServer}`)
    .replace("bind :4000", `bind 127.0.0.1:${port}`)
    .replace("check port 4001", `check port ${nodePort}`)
    .replaceAll(" node:4000", ` node:${nodePort}`);
  const program = startProgram(haproxy.path, ["-db", "-f", writeConfig(text)]);
  cleanUp.push(async () => {
    program.child.kill("SIGKILL");
    await program.ended;
  });
}

async function untilAllRespond(
  respondingHost: () => Promise<string>,
  hosts: readonly string[],
): Promise<void> {
  const seen = new Set<string>();
  await until(
    async () => {
      seen.add(await respondingHost());
      return hosts.every((host) => seen.has(host));
    },
    `responses of ${hosts.join(", ")}`,
  );
}
