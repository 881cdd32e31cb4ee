/** A worker thread with one client, which pushes ten times a second. The main thread is too busy with its clients to measure that. */

import { setTimeout as pause } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { User } from "./clients.js";

const user = new User(Number(workerData), -1);
let longestMs = 0;

await user.ping();
// Any message asks for the longest wait so far.
parentPort?.on("message", () => parentPort?.postMessage(longestMs));
parentPort?.postMessage("joined");

for (;;) {
  const sentAtMs = performance.now();
  await user.ping();
  longestMs = Math.max(longestMs, performance.now() - sentAtMs);
  await pause(100);
}
