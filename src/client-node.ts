import { WebSocket } from "ws";
import { type connect as connectByDefault, createClient } from "./client/connect.js";
import { BROKEN_WS, isWsBroken } from "./transports/node/ws-bundling.js";

export * from "./client.js";

/** The address of a client that does nothing, because it needs a page. */
let path: string | undefined;
function explain(): void {
  // The application has waited for a promise that never settles.
  if (process.exitCode === 13 && path)
    console.error(`simurgh: pass a whole address, such as ws://localhost:4000${path}`);
}
// Development servers load this module again after each change.
if (!process.listeners("exit").some(({ name }) => name === explain.name)) process.once("exit", explain);

/** It fails only when the client connects, which a server that renders a page never does. */
class BrokenWebSocket {
  constructor() {
    throw new Error(`${BROKEN_WS.message}: ${BROKEN_WS.fix}`);
  }
}

/** `connect` for Node, which has no `WebSocket` before version 22. */
export const connect: typeof connectByDefault = (url, options) => {
  if (/^\/\w/.test(url) && !("location" in globalThis)) path = url;
  return createClient(
    url,
    options ?? {},
    globalThis.WebSocket ?? (isWsBroken() ? BrokenWebSocket : WebSocket),
  );
};
