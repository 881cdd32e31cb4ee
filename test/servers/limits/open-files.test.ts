import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";
import { afterEach, describe, expect, test } from "vitest";
import { ask, freePort } from "../../support/http.js";
import { root } from "../../support/package/installed-package.js";
import { fixture, main, type Program, startProgram } from "../../support/program.js";
import { joinRoom, type RoomClient } from "../../support/rooms/room-client.js";
import { requireNamespace } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const namespaces = requireNamespace();

/** Node opens about 100 modules at once while it loads the package. */
const openFiles = 256;

/** Runs `simurgh …` with a low limit of open files. */
const start = (args: readonly string[], env: NodeJS.ProcessEnv = {}): Program =>
  startProgram("sh", ["-c", `ulimit -n ${openFiles}; exec "$@"`, "sh", process.execPath, main, ...args], env);

/** Opens connections that send nothing. Returns a function that closes them. */
async function occupy(port: number, count: number): Promise<() => void> {
  const sockets = Array.from({ length: count }, () => connect({ host: "127.0.0.1", port }));
  for (const socket of sockets) socket.on("error", () => {});
  await until(() => sockets.every(({ connecting }) => !connecting), "each connection is accepted or refused");
  return () => {
    for (const socket of sockets) socket.destroy();
  };
}

/** Expects that a client is connected and receives its own broadcast. */
async function expectServed(client: RoomClient, word: string): Promise<void> {
  client.shout(word);
  await until(() => client.received.includes(word), `the broadcast ${word}`);
  expect(client.isClosed).toBe(false);
}

describe("a node at the limit of open files", () => {
  const programs: Program[] = [];
  afterEach(async () => {
    for (const program of programs.splice(0)) {
      program.child.kill("SIGTERM");
      await program.ended;
    }
  });

  test("keeps its clients, logs the limit once, and accepts new connections when files are free", async () => {
    const port = await freePort();
    const args = ["node", fixture("room-app.mjs"), "--mesh-port", `${await freePort()}`, "--port", `${port}`];
    const node = start(args, { SIMURGH_SECRET: "a secret of sixteen bytes" });
    programs.push(node);
    await node.line("n1@");
    const client = await joinRoom(port);
    const release = await occupy(port, openFiles + 50);
    await until(() => node.stderr.includes("open files"), "the limit is logged");
    await expectServed(client, "hello");
    expect(node.stderr.match(/limit="open files"/g)).toHaveLength(1);
    expect(node.stderr).toContain(`connectionsMax=${openFiles / 2}`);
    release();
    await until(async () => (await ask(port, "/ready")).status === 200, "the node accepts new connections");
  });
});

describe.skipIf(namespaces.missing)("with a DNS server that does not answer", () => {
  test("the limit of open files is read without lookups", async () => {
    const folder = mkdtempSync(join(tmpdir(), "simurgh-test-"));
    writeFileSync(join(folder, "resolv.conf"), "nameserver 127.0.0.1\n");
    // The package does not export this function.
    const module = join(folder, "open-files.mjs");
    const entryPoints = [join(root, "src/system/open-files.ts")];
    await build({ entryPoints, outfile: module, bundle: true, platform: "node", format: "esm" });

    // Connected from an address that is not in /etc/hosts. The DNS server counts the queries.
    const script = `
      import { createSocket } from "node:dgram";
      import { once } from "node:events";
      import { connect, createServer } from "node:net";
      import { Worker } from "node:worker_threads";
      import { openFilesForClients } from ${JSON.stringify(module)};
      let queries = 0;
      const dns = createSocket("udp4", () => queries++).bind(53, "127.0.0.1");
      const server = createServer().listen(0, "127.0.0.1");
      await once(server, "listening");
      await once(connect({ port: server.address().port, host: "127.0.0.1", localAddress: "127.9.9.9" }), "connect");
      // As the thread of the health port does.
      const listen = 'require("net").createServer().listen(0, "127.9.9.8", () => require("worker_threads").parentPort.postMessage(0))';
      await once(new Worker(listen, { eval: true, execArgv: [] }), "message");
      const files = openFilesForClients();
      setTimeout(() => { console.log(files > 0, queries); process.exit(); }, 50);`;
    const mounted = `mount --bind resolv.conf /etc/resolv.conf && ${namespaces.path} link set lo up && exec "$@"`;
    const command = ["--net", "--mount", "sh", "-c", mounted, "sh", process.execPath];
    const program = startProgram("unshare", [...command, "--input-type=module", "-e", script], {}, folder);
    await program.ended;
    rmSync(folder, { recursive: true });
    expect(program.stdout, program.stderr).toBe("true 0\n");
  });
});
