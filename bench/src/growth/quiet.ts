/** What open rooms cost while nothing happens in them. */

import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { WebSocket } from "ws";
import type { BenchStore } from "../rooms/actions/stores.js";
import { median } from "../stats.js";
import { until } from "../support/until.js";
import { type Row, report, type Side, withSides } from "./sides.js";

const ROOM_COUNTS = [10_000, 100_000];
const ROOMS_PER_CONNECTION = 100;
const CONNECTIONS_AT_ONCE = 100;

/** Long enough to include all periodic work. */
const ROUND_MS = 10_000;
const ROUNDS = 3;

export function benchQuietRooms(store: BenchStore): Promise<void> {
  return withSides(store, async (sides) => {
    const sockets: WebSocket[] = [];
    const rows: Row[] = [];
    let open = 0;

    try {
      for (const count of ROOM_COUNTS) {
        for (const side of sides) sockets.push(...(await openRooms(side, open, count)));
        open = count;

        // The nodes are idle, so they do not disturb each other.
        rows.push([count.toLocaleString("en-US"), await Promise.all(sides.map(measure))]);
      }
    } finally {
      for (const socket of sockets) socket.terminate();
    }
    report(["quiet rooms with a client", "CPU ms a second", "longest turn, ms"], rows);
  });
}

async function openRooms(side: Side, from: number, to: number): Promise<WebSocket[]> {
  const sockets: WebSocket[] = [];

  for (let first = from; first < to; first += CONNECTIONS_AT_ONCE * ROOMS_PER_CONNECTION) {
    const joining = Array.from({ length: CONNECTIONS_AT_ONCE }, (_, index) =>
      joinRooms(side.node.port, first + index * ROOMS_PER_CONNECTION),
    );
    sockets.push(...(await Promise.all(joining)));
  }
  return sockets;
}

async function joinRooms(port: number, first: number): Promise<WebSocket> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
  let states = 0;
  socket.on("message", (data) => {
    if (String(data).includes('"room_state"')) states++;
  });
  await once(socket, "open");

  const heartbeats = setInterval(() => socket.send('[null,"0","phoenix","heartbeat",{}]'), 30_000);
  socket.on("close", () => clearInterval(heartbeats));

  for (let room = first; room < first + ROOMS_PER_CONNECTION; room++)
    socket.send(JSON.stringify(["1", "1", `quiet:${room}`, "phx_join", {}]));
  await until(() => states === ROOMS_PER_CONNECTION, "a client is in all its rooms");
  return socket;
}

async function measure(side: Side): Promise<number[]> {
  const { process } = side.node;
  const cpuMsPerS: number[] = [];
  const longestTurnsMs: number[] = [];

  // The garbage of the joins must not count.
  await process.ask({ ask: "collect" });
  await pause(ROUND_MS / 2);

  for (let round = 0; round < ROUNDS; round++) {
    const beforeS = await side.cpuSeconds();
    await pause(ROUND_MS);
    cpuMsPerS.push((((await side.cpuSeconds()) - beforeS) * 1e6) / ROUND_MS);
  }

  // Apart, because watching the turns takes CPU time itself.
  for (let round = 0; round < ROUNDS; round++)
    longestTurnsMs.push(await process.ask({ ask: "longestTurn", durationMs: ROUND_MS }));

  return [median(cpuMsPerS), median(longestTurnsMs)];
}
