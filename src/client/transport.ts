import { REFUSAL_PARAM, USER_PARAM } from "../channels/protocol/extensions.js";
import type { ConnectOptions } from "./options.js";
import { toBytes, toCharacters } from "./text.js";

/** What the client uses of a `WebSocket`. Long polling has the same interface. */
export interface SocketLike {
  binaryType?: string;
  readonly bufferedAmount?: number;
  onopen: (() => void) | null;
  onmessage: ((event: { readonly data: string | ArrayBuffer }) => void) | null;
  onerror: ((event: { readonly message?: string }) => void) | null;
  onclose: ((event: { readonly code?: number | undefined; readonly reason?: string }) => unknown) | null;
  send(data: string | Uint8Array): void;
  close(): void;
}

export type Transport = new (url: string, protocols?: string[]) => SocketLike;

/** The close code for a revoked token. */
export const revokedCode = 4003;

/** A heartbeat whose reply nobody waits for. Every server answers it. */
export const heartbeat = '[null,"","phoenix","heartbeat",{}]';

/** The URL of one attempt to connect. Throws what the application's function throws. */
export function urlOf(address: string, params: ConnectOptions["params"], user?: string): string {
  const given = typeof params === "function" ? params() : params;
  const pairs = Object.entries({ ...given, [USER_PARAM]: user, [REFUSAL_PARAM]: "1", vsn: "2.0.0" });

  // React Native's `URLSearchParams` does not escape the values.
  const sent = pairs.filter(([, value]) => value !== undefined && value !== null);
  return `${address}?${sent.map((pair) => pair.map((text) => encodeURIComponent(String(text))).join("=")).join("&")}`;
}

/** Opens a WebSocket. Throws if the address is not valid, or if the runtime has no `WebSocket`. */
export function openWebSocket(custom: object | undefined, url: string, token: string): SocketLike {
  // The option's type is wider, because the declarations of `WebSocket` differ between runtimes.
  const WebSocket = (custom ?? (globalThis as { WebSocket?: unknown }).WebSocket) as Transport;
  const socket = new WebSocket(url, token ? tokenProtocols(token) : undefined);
  socket.binaryType = "arraybuffer";
  return socket;
}

/** The subprotocols that carry a token, so that it does not appear in logs of URLs. */
function tokenProtocols(token: string): string[] {
  // Phoenix reads plain base64, despite the prefix. So only what a subprotocol cannot contain is replaced as in base64url.
  const encoded = btoa(toCharacters(toBytes(token)))
    .replace(/=/g, "")
    .replace(/\//g, "_");
  return ["phoenix", `base64url.bearer.phx.${encoded}`];
}
