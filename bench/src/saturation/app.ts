import { existsSync } from "node:fs";
import { type App, channel, createEndpoint, socket } from "simurgh";

const TURN_MS = 25;

/** From when this file exists, the node is saturated. */
const { SATURATED_FILE: file = "" } = process.env;

/** It sleeps instead of computing, so that three nodes and their clients fit on two cores. */
function block(durationMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
}

function blockEachTurn(): void {
  block(TURN_MS);
  setImmediate(blockEachTurn);
}

const timer = setInterval(() => {
  if (!existsSync(file)) return;
  clearInterval(timer);
  blockEachTurn();
}, 100);

const room = channel()
  .join(() => ({ pid: process.pid }))
  .on("ping", () => ({}));

export const users = socket({
  connect: ({ params }) => {
    if (params.costMs !== undefined) block(Number(params.costMs));
    return {};
  },
}).channel("user:*", room);

export default (() => createEndpoint({ sockets: { "/socket": users } })) satisfies App;
