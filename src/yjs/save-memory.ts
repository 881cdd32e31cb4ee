import { pause } from "../shared/pause.js";
import { systemClock } from "../system/clock.js";
import { documentBytesMax } from "./decoded-size.js";

/** A document below this share of the limit never waits, so large ones can't hold up its save. */
const SMALL_SHARE = 1 / 256;

const LOOK_MS = 250;

/** A save that hangs must not hold up the others permanently. */
const HOLD_MS_MAX = 60_000;

/** The decoded documents that calls of `save` hold in this process. */
const held = new Set<{ readonly bytes: number; readonly untilMs: number }>();

/** Runs `save` once the node has memory for another document of this size. */
export async function withMemory(bytes: number, signal: AbortSignal, save: () => unknown): Promise<unknown> {
  if (bytes <= documentBytesMax * SMALL_SHARE) return save();

  while (!fits(bytes)) {
    await pause(systemClock, LOOK_MS);
    signal.throwIfAborted();
  }

  const hold = { bytes, untilMs: systemClock.monotonic() + HOLD_MS_MAX };
  held.add(hold);
  try {
    return await save();
  } finally {
    held.delete(hold);
  }
}

function fits(bytes: number): boolean {
  for (const hold of held) if (hold.untilMs < systemClock.monotonic()) held.delete(hold);

  return held.size === 0 || [...held].reduce((sum, hold) => sum + hold.bytes, bytes) <= documentBytesMax;
}
