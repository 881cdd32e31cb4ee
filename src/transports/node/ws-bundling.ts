import * as ws from "ws";

/** `ws` masks shorter frames without its optional package `bufferutil`. */
const PROBE_BYTES = 48;

export const BROKEN_WS = {
  message: "a bundler has broken the package ws",
  fix: 'keep it out of the bundle, in Vite with ssr: { external: ["ws"] }, or set WS_NO_BUFFER_UTIL=1',
};

/** Vite puts an empty object in place of a missing `bufferutil`. `ws` then throws in the middle of a connection. */
export function isWsBroken(): boolean {
  try {
    // The types of `ws` leave this class out.
    Object(ws).Sender.frame(Buffer.alloc(PROBE_BYTES), { mask: true, fin: true, opcode: 2 });
    return false;
  } catch (cause) {
    // Bun has its own `ws`, without this function.
    return /mask is not a function/.test(String(cause));
  }
}
