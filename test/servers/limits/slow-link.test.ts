import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import net from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, type TestContext } from "vitest";
import { WebSocket } from "ws";
import { ask, freePort } from "../../support/http.js";
import { fixture, startProgram } from "../../support/program.js";
import { requireBun, requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

/** The test drives the feed and the link in the same steps, so a busy machine slows both: 200 ticks and 6 KB in a second. */
const STEP_MS = 20;
const TICKS_PER_STEP = 4;
const BYTES_PER_STEP = 120;
const FEED_STEPS = 200;
const KEYS = 20;

const bun = requireBun();
const nginx = requireServer("nginx");
const haproxy = requireServer("haproxy");

type Cleanup = TestContext["onTestFinished"];

function run(cleanup: Cleanup, command: string, args: readonly string[]) {
  const program = startProgram(command, args);
  cleanup(async () => {
    program.child.kill("SIGKILL");
    await program.ended;
  });
  return program;
}

const proxies = {
  nginx: (folder: string, port: number, nodePort: number) => ({
    command: nginx.path,
    args: ["-e", "stderr", "-p", folder, "-c"],
    config: `daemon off; master_process off; pid ${folder}/pid; events {}
      http { access_log off; client_body_temp_path ${folder}/b; proxy_temp_path ${folder}/p;
        fastcgi_temp_path ${folder}/f; uwsgi_temp_path ${folder}/u; scgi_temp_path ${folder}/s;
        server { listen 127.0.0.1:${port}; location / { proxy_pass http://127.0.0.1:${nodePort}; proxy_http_version 1.1;
          proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade; } } }`,
  }),
  haproxy: (_folder: string, port: number, nodePort: number) => ({
    command: haproxy.path,
    args: ["-db", "-f"],
    config: `global\n maxconn 100\nlisten site\n mode http\n timeout connect 1m\n timeout client 1m\n timeout server 1m
      bind 127.0.0.1:${port}\n server node 127.0.0.1:${nodePort}\n`,
  }),
};

async function startProxy(cleanup: Cleanup, name: keyof typeof proxies, nodePort: number): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-link-"));
  cleanup(() => rmSync(folder, { recursive: true }));

  const port = await freePort();
  const { command, args, config } = proxies[name](folder, port, nodePort);
  writeFileSync(join(folder, "config"), config);
  run(cleanup, command, [...args, join(folder, "config")]);
  await until(() => ask(port, "/ready"), `${name} answers`);
  return port;
}

/** A relay for one connection. After `narrow`, it reads only what `step` allows. The rest stays in the buffers before it. */
async function startLink(cleanup: Cleanup, targetPort: number) {
  let ends: { readonly near: net.Socket; readonly far: net.Socket } | undefined;
  const server = net.createServer((near) => {
    const far = net.connect(targetPort, "127.0.0.1");
    ends = { near, far };
    // The end of the test resets both.
    for (const socket of [near, far]) socket.setNoDelay().on("error", () => {});
    near.pipe(far).pipe(near);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  cleanup(() => {
    server.close();
    ends?.near.destroy();
    ends?.far.destroy();
  });

  return {
    port: Number(Object(server.address()).port),
    narrow: () => ends?.far.unpipe().pause(),
    step: (): void => {
      const bytes = ends?.far.read(Math.min(BYTES_PER_STEP, ends.far.readableLength));
      if (bytes) ends?.near.write(bytes);
    },
  };
}

async function joinFeed(cleanup: Cleanup, port: number) {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
  cleanup(() => socket.on("error", () => {}).terminate());
  const client = { socket, isJoined: false, values: new Map<number, number>(), newest: -1 };

  socket.on("message", (data) => {
    const [, , , event, { key, n }] = JSON.parse(String(data));
    client.isJoined = true;
    if (event !== "tick") return;

    client.values.set(key, n);
    client.newest = n;
  });
  await once(socket, "open");
  socket.send('["1","1","feed:1","phx_join",{}]');
  await until(() => client.isJoined, "the reply to the join");
  return client;
}

const cases = [
  { name: "directly", runtime: process.execPath, proxy: undefined, missing: false },
  { name: "behind nginx", runtime: process.execPath, proxy: "nginx", missing: nginx.missing },
  { name: "behind HAProxy", runtime: process.execPath, proxy: "haproxy", missing: haproxy.missing },
  { name: "on Bun", runtime: bun.path, proxy: undefined, missing: bun.missing },
  // `ws` reads the connection, and so its pongs, after the first message in fragments.
  { name: "after fragments", runtime: process.execPath, proxy: undefined, missing: false },
] as const;

describe.concurrent("a client whose link carries a quarter of a feed stays close to the present", () => {
  for (const { name, runtime, proxy, missing } of cases) {
    it.skipIf(missing)(name, async ({ onTestFinished: cleanup }) => {
      const node = run(cleanup, runtime, [fixture("feed-app.mjs")]);
      const nodePort = Number((await node.line("port ")).slice("port ".length));
      const link = await startLink(cleanup, proxy ? await startProxy(cleanup, proxy, nodePort) : nodePort);
      const publisher = await joinFeed(cleanup, nodePort);
      const slow = await joinFeed(cleanup, link.port);
      if (name === "after fragments") {
        slow.socket.send('[null,"2","phoenix",', { fin: false });
        slow.socket.send('"heartbeat",{}]');
      }
      link.narrow();

      const ticks = FEED_STEPS * TICKS_PER_STEP;
      let step = 0;
      const steps = setInterval(() => {
        const numbers = Array.from({ length: TICKS_PER_STEP }, (_, i) => step * TICKS_PER_STEP + i);
        const payload = { ticks: numbers.map((n) => ({ key: n % KEYS, n, pad: "x".repeat(75) })) };
        if (step < FEED_STEPS)
          publisher.socket.send(JSON.stringify(["1", null, "feed:1", "publish", payload]));

        link.step();
        step++;
      }, STEP_MS);
      cleanup(() => clearInterval(steps));
      await until(() => slow.newest === ticks - 1, "the last tick", 100_000);

      // All ticks would take 850 steps.
      expect(step).toBeLessThan(3 * FEED_STEPS);
      expect([...slow.values.values()].sort()).toEqual(
        Array.from({ length: KEYS }, (_, i) => ticks - KEYS + i),
      );
    });
  }
});
