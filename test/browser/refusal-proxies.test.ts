import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { Authority } from "../support/auth/certificates.js";
import { proxies, startProxy } from "../support/balancer/proxies.js";
import { startBrowser } from "../support/browser/browser.js";
import { clientScript } from "../support/browser/client-page.js";
import { freePort } from "../support/http.js";
import { fixture, main, startProgram } from "../support/program.js";
import { releaseVariants } from "../support/rounds.js";
import { requireBun, requireChromium, requireProxy, requireServer } from "../support/servers.js";

const [chromium, openssl] = [requireChromium(), requireServer("openssl")];
const runtimes = { Node: { path: process.execPath, missing: false }, Bun: requireBun() };
const local = "127.0.0.1";
const ATTEMPTS = 50;

interface Site {
  readonly nodePort: number;
  readonly tlsPort: number;
  /** A file with the certificate and its key. */
  readonly certificate: string;
}

/** The shipped configs, with a second port that has TLS. */
const configs = {
  "production.cfg": ({ nodePort, tlsPort, certificate }: Site) =>
    proxies["production.cfg"].config
      .replace(/bind 0\.0\.0\.0:443 (.*)/, `$&\n    bind ${local}:${tlsPort} $1`)
      .replaceAll("/etc/haproxy/site.pem", certificate)
      // A WebSocket that does not use HTTP/2 never reaches the node, so it fails the test.
      .replace("option forwardfor", "$&\n    http-request deny if { ssl_fc } !{ fc_http_major 2 }")
      .replaceAll(/10\.0\.0\.\d:4000/g, `${local}:${nodePort}`)
      .replaceAll("check port 4001", "check"),

  caddy: ({ nodePort, tlsPort, certificate }: Site) => {
    const plain = proxies.caddy.config.replaceAll(/:400[12]\b/g, `:${nodePort}`);
    const secure = `https://${local}:${tlsPort} {\nbind ${local}\ntls "${certificate}" "${certificate}"`;
    return `${plain}\n${plain.replace("chat.example {", secure)}`;
  },
};

/** Lets a new client connect once, and resolves with what the page knows after its WebSocket has closed. */
const attempt = `new Promise((resolve) => {
  class Watched extends WebSocket {
    constructor(...args) {
      super(...args);
      // The timer lets the client handle the event first.
      this.addEventListener("close", ({ code }) => setTimeout(() => {
        resolve(client.error?.isRefused ? "refused: " + client.error.reason : "closed with " + code);
        client.disconnect();
      }));
    }
  }
  const client = simurgh.connect("/socket", { transport: Watched });
  // A proxy may drop the refusal if the node has gone before the last join arrives.
  for (let room = 0; room < 20; room++) client.channel("room:" + room).join().catch(() => {});
})`;

describe.skipIf(chromium.missing || openssl.missing)("a refused page behind a proxy with TLS", () => {
  let folder = "";
  let certificate = "";

  beforeAll(() => {
    const authority = new Authority(openssl.path);
    const { cert, key } = authority.issue(`IP:${local}`);
    authority.dispose();

    folder = mkdtempSync(join(tmpdir(), "simurgh-refusal-"));
    certificate = join(folder, "site.pem");
    writeFileSync(certificate, cert + key);
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  /** Returns the port of the node. */
  async function startNode(runtime: string): Promise<number> {
    const name = `n1@${local}`;
    const args = ["node", fixture("refusing-app.mjs"), "--name", name, "--host", local, "--port", "0"];
    const node = startProgram(runtime, [main, ...args]);
    onTestFinished(async () => {
      node.child.kill("SIGKILL");
      await node.ended;
    });

    const line = await node.line(`${name} listens at `);
    return Number(line.split(":").at(-1));
  }

  describe.each([
    ["production.cfg", "Node"],
    ...releaseVariants(["caddy", "Node"], ["production.cfg", "Bun"]),
    ["caddy", "Bun"],
  ] as const)("with %s and %s", (proxy, runtime) => {
    const isMissing = requireProxy(proxies[proxy].program).missing || runtimes[runtime].missing;

    test.skipIf(isMissing)("learns the reason in every attempt", async () => {
      const nodePort = await startNode(runtimes[runtime].path);
      const tlsPort = await freePort();
      const { stop } = await startProxy(proxy, configs[proxy]({ nodePort, tlsPort, certificate }));
      onTestFinished(stop);

      const browser = await startBrowser(chromium.path, { ignoreHTTPSErrors: true });
      onTestFinished(() => browser.close());
      // Chromium uses HTTP/2 for a WebSocket only if it has such a connection already, so the page comes through the proxy, too.
      const { page } = await browser.open(`https://${local}:${tlsPort}`);
      await page.addScriptTag({ content: await clientScript() });

      const outcomes: Record<string, number> = {};
      for (let count = 0; count < ATTEMPTS; count++) {
        const outcome = await page.evaluate<string>(attempt);
        outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
      }

      expect(outcomes).toEqual({ "refused: session expired": ATTEMPTS });
    });
  });
});
