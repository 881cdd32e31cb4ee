import { Transform } from "node:stream";
import { lasting } from "../support/lasting.js";

/** Passes data on in order, each chunk after the latency at its arrival. As on a long cable, the delays of chunks do not add up. */
export function delayLine(currentLatencyMs: () => number): Transform {
  let delivered: Promise<unknown> = Promise.resolve();

  return new Transform({
    transform(chunk: Buffer, _encoding, takeNext) {
      const latencyMs = currentLatencyMs();
      const travelled = latencyMs > 0 ? lasting(latencyMs) : undefined;

      delivered = Promise.all([delivered, travelled]).then(() => this.push(chunk));
      takeNext();
    },

    flush(end) {
      void delivered.then(() => end());
    },
  });
}
