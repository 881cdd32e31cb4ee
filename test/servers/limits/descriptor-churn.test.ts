/** The system gives a closed descriptor to the next client at once. With few descriptors and many clients, each is reused all the time. */

import { once } from "node:events";
import { readdirSync } from "node:fs";
import { connect } from "node:net";
import { pathToFileURL } from "node:url";
import { describe, expect, onTestFinished, test } from "vitest";
import { ask, freePort } from "../../support/http.js";
import { Prng } from "../../support/prng.js";
import { descendants, fixture, main, startProgram } from "../../support/program.js";
import { rounds } from "../../support/rounds.js";
import { seed } from "../../support/seed.js";
import { frame, handshakeText, RawWebSocket } from "../../support/transports/raw-websocket.js";
import { until } from "../../support/wait.js";

/** Half of them are for clients. */
const OPEN_FILES = 256;
const VISITS = rounds(3_000);
/** More than the node admits. */
const AT_ONCE = 170;
/** Together more than the system buffers for a client that does not read. */
const LARGE_BYTES = 200_000;

type Leave = (client: RawWebSocket) => unknown;

const LEAVES: readonly Leave[] = [
  (client) => client.reset(),
  (client) => client.destroy(),
  (client) => client.socket.end(),
  (client) => client.send(frame(Buffer.of(3, 232), { opcode: 8 })),
  // The server closes these.
  (client) => client.send(frame("unmasked", { masked: false })),
  (client) => client.send(frame("no JSON")),
];

interface Tally {
  served: number;
  dropped: number;
  readonly faults: string[];
}

/** Resolves when the client has so many frames, or is closed. */
async function untilFrames(client: RawWebSocket, count: number): Promise<void> {
  while (client.frames.length < count && !client.closed) {
    await new Promise<void>((resolve) => {
      const wake = () => {
        client.socket.off("data", wake).off("end", wake).off("close", wake);
        resolve();
      };
      client.socket.on("data", wake).on("end", wake).on("close", wake);
    });
  }
}

/** One client, from its connect to its end. All that it reads must be its own, whole and in order. */
async function visit(port: number, topic: string, random: Prng, tally: Tally): Promise<void> {
  const client = new RawWebSocket(port);
  const isSlow = random.chance(0.02);
  let start = "";
  client.socket.once("data", (bytes) => {
    start = bytes.toString("latin1", 0, 12);
  });

  client.send(handshakeText("/socket/websocket?vsn=2.0.0"));
  if (random.chance(0.1)) {
    await client.reset().catch(() => {});
    return;
  }
  // Without this wait, the connection needs a stream for its early data.
  if (random.chance(0.8))
    await new Promise((resolve) =>
      client.socket.once("data", resolve).once("end", resolve).once("close", resolve),
    );

  client.message("1", "1", topic, "phx_join", {});
  await untilFrames(client, 1);
  client.message("1", "2", topic, "feed", { bytes: isSlow ? LARGE_BYTES : random.between(0, 2_000) });
  await untilFrames(client, random.between(2, 12));

  if (isSlow) {
    // The others go on while its queue grows.
    client.socket.pause();
    const { served } = tally;
    await until(
      () => tally.served > served + 20 || tally.served + tally.dropped > VISITS / 2,
      "others are served",
    );
    client.socket.resume();
    if (random.chance(0.5)) await untilFrames(client, 25);
  }

  await random.pick(LEAVES)?.(client);
  await untilFrames(client, client.frames.length + random.between(0, 3) * Number(client.frames.length < 25));
  client.destroy();

  tally[client.frames.length === 0 ? "dropped" : "served"]++;
  if (!["", "HTTP/1.1 101"].includes(start)) tally.faults.push(`${topic} began with ${start}`);
  tally.faults.push(...faultsOf(client, topic));
}

function faultsOf(client: RawWebSocket, topic: string): string[] {
  const faults = client.frames
    .filter(({ opcode }) => ![1, 8, 9].includes(opcode))
    .map(() => `${topic} has read garbage`);

  let expected = 0;
  for (const [, , to, event, payload] of client.messages as [
    null,
    null,
    string,
    string,
    { number: number },
  ][]) {
    if (to !== topic) faults.push(`${topic} has read a message for ${to}`);
    if (event === "message" && payload.number !== expected++) faults.push(`${topic} has missed a message`);
  }
  return faults;
}

describe.each([
  ["handles", ""],
  ["plain sockets", `--import ${pathToFileURL(fixture("without-handles.mjs"))}`],
])("with %s", (_kind, nodeOptions) => {
  test.each([
    ["simurgh node", ["node"], "n1@"],
    ["simurgh up", ["up", "--nodes", "1", "--balancer", "embedded"], "ready"],
  ])(
    "%s sends each client only its own messages, through resets, slow readers and the limit of open files",
    async (_name, [command = "", ...args], ready) => {
      const port = await freePort();
      const all = [main, command, fixture("private-messages-app.mjs"), ...args, "--port", `${port}`];
      const limited = ["-c", `ulimit -n ${OPEN_FILES}; exec "$@"`, "sh", process.execPath, ...all];
      const program = startProgram("sh", limited, { NODE_OPTIONS: nodeOptions });
      onTestFinished(() => void program.child.kill("SIGKILL"));
      await program.line(ready);

      const pids = [program.pid, ...descendants(program.pid)];
      const openFiles = () => pids.flatMap((pid) => readdirSync(`/proc/${pid}/fd`)).length;
      const atStart = openFiles();

      // Connections that only take up room, so that the node is at its limit from the beginning.
      const idle = Array.from({ length: AT_ONCE }, () =>
        connect(port, "127.0.0.1")
          .on("error", () => {})
          .resume(),
      );
      await Promise.any(idle.map((one) => once(one, "close")));
      for (const one of idle) one.destroy();

      const tally: Tally = { served: 0, dropped: 0, faults: [] };
      let visits = 0;
      await Promise.all(
        Array.from({ length: AT_ONCE }, async () => {
          while (tally.served < VISITS && visits < 20 * VISITS) {
            const topic = `inbox:${++visits}`;
            await visit(port, topic, new Prng(seed, topic), tally);
          }
        }),
      );

      expect(tally.faults).toEqual([]);
      expect(tally.served).toBeGreaterThanOrEqual(VISITS);
      expect(program.stdout + program.stderr).toContain("open files");
      expect(program.stdout + program.stderr).not.toMatch(/uncaught|unhandled|cannot read the TCP/i);

      await until(() => openFiles() <= atStart + 2, "all descriptors are closed", 20_000);
      expect((await ask(port, "/ready")).status).toBe(200);
      program.child.kill("SIGTERM");
      expect(await program.ended).toMatchObject({ code: 0 });
    },
  );
});
