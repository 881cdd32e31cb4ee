import { settlesWithin } from "../shared/settles-within.js";
import { systemClock } from "../system/clock.js";
import { documentBytesMax } from "./decoded-size.js";

/** A document below this share of the limit never waits, so large ones can't hold up its save. */
const SMALL_SHARE = 1 / 64;

/** A save that hangs must not hold up the others permanently. */
const HOLD_MS_MAX = 30_000;

/** Of the decoded documents that calls of `save` hold in this process. */
let heldBytes = 0;
const waiting: { readonly bytes: number; start(): void }[] = [];

/** Runs `save` once the node has memory for another document of this size. Saves start in order. */
export async function withMemory(bytes: number, save: () => Promise<unknown>): Promise<unknown> {
  if (bytes <= documentBytesMax * SMALL_SHARE) return save();

  await new Promise<void>((start) => {
    waiting.push({ bytes, start });
    startWaiting();
  });

  const saving = save();
  try {
    await settlesWithin(systemClock, HOLD_MS_MAX, saving);
  } finally {
    heldBytes -= bytes;
    startWaiting();
  }
  return saving;
}

function startWaiting(): void {
  for (let [next] = waiting; next !== undefined; [next] = waiting) {
    if (heldBytes > 0 && heldBytes + next.bytes > documentBytesMax) return;

    waiting.shift();
    heldBytes += next.bytes;
    next.start();
  }
}
