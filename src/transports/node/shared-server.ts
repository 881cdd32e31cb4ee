import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { send } from "../http-responses.js";
import type { NodeHttp } from "./node-http.js";

type RequestEvent = readonly [IncomingMessage, ServerResponse];
type UpgradeEvent = readonly [IncomingMessage, Socket, Buffer];

const SLOW_CLOSE_MS = 1_000;

const handlersOf = new WeakMap<Server, NodeHttp[]>();

/** Without an upgrade listener, Node emits no upgrades. */
const ignoreUpgrade = (): void => {};

/**
 * Adds a handler that gets each request before the listeners of the server. The listeners get only requests that it
 * does not handle, so no request gets two responses.
 */
export function addHandler(server: Server, handler: NodeHttp): void {
  const known = handlersOf.get(server);
  if (known !== undefined) {
    known.push(handler);
    return;
  }

  const all = [handler];
  handlersOf.set(server, all);

  const emit: (event: string, ...args: unknown[]) => boolean = server.emit;
  const offer = (event: string, ...args: unknown[]): boolean =>
    isHandled(server, all, event, args) || Reflect.apply(emit, server, [event, ...args]);
  Object.assign(server, { emit: offer });
  server.on("upgrade", ignoreUpgrade);
  keepRequestsWithBodyPlain(server);
}

/** Calls back if `server.close()` keeps waiting for connections. Node has no event for the call itself. */
export function onSlowClose(server: Server, callback: () => void): void {
  const { close } = server;

  server.close = (...args) => {
    const timer = setTimeout(callback, SLOW_CLOSE_MS).unref();
    server.once("close", () => clearTimeout(timer));
    return close.apply(server, args);
  };
}

/** One listener is `ignoreUpgrade`. Any other belongs to the application. */
function hasOwnUpgrades(server: Server): boolean {
  return server.listenerCount("upgrade") > 1;
}

/**
 * Node 26 reads the body of an upgrade request itself, so `readAsPlain` cannot repeat such a request. Every Node that does this also
 * asks the server which requests are upgrades.
 */
function keepRequestsWithBodyPlain(server: Server): void {
  const shouldUpgrade: unknown = Reflect.get(server, "shouldUpgradeCallback");
  if (typeof shouldUpgrade !== "function") return;

  const shouldUpgradeCallback = (request: IncomingMessage): boolean => {
    const { "content-length": length, "transfer-encoding": encoding } = request.headers;
    const hasBody = Number(length) > 0 || encoding !== undefined;
    if (hasBody && !hasOwnUpgrades(server)) return false;

    return shouldUpgrade.call(server, request);
  };
  Object.assign(server, { shouldUpgradeCallback });
}

function isHandled(
  server: Server,
  all: readonly NodeHttp[],
  event: string,
  args: readonly unknown[],
): boolean {
  // The casts name the arguments of Node's events.
  switch (event) {
    case "connection":
      return all.some((handler) => handler.handleConnection(args[0] as Socket));
    case "request":
      return offerRequest(server, all, args as RequestEvent);
    case "upgrade":
      return offerUpgrade(server, all, args as UpgradeEvent);
    default:
      return false;
  }
}

function offerRequest(server: Server, all: readonly NodeHttp[], [request, response]: RequestEvent): boolean {
  if (all.some((handler) => handler.handleRequest(request, response))) return true;
  if (server.listenerCount("request") > 0) return false;

  send(response, { status: 404 });
  return true;
}

function offerUpgrade(
  server: Server,
  all: readonly NodeHttp[],
  [request, socket, head]: UpgradeEvent,
): boolean {
  if (all.some((handler) => handler.handleUpgrade(request, socket, head))) return true;
  if (hasOwnUpgrades(server)) return false;

  socket.on("error", () => socket.destroy());
  readAsPlain(server, request, socket, head);
  return true;
}

/**
 * Reads an upgrade that nothing handles as a plain request, as Node does without an upgrade listener. Some clients, such as Java's,
 * offer `h2c` with their first request, and expect a response in HTTP/1.1. Node has given the socket away without reading the
 * body. So the server gets it as a new connection that begins with the same request, without the offer.
 */
function readAsPlain(server: Server, request: IncomingMessage, socket: Socket, head: Buffer): void {
  const { method, url, httpVersion, rawHeaders } = request;
  const lines = [`${method} ${url} HTTP/${httpVersion}`, "connection: close"];
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const [name = "", value = ""] = rawHeaders.slice(at, at + 2);
    if (name.toLowerCase() !== "connection") lines.push(`${name}: ${value}`);
  }
  const text = Buffer.from(`${lines.join("\r\n")}\r\n\r\n`, "latin1");

  // At once: if the client has ended its side already, a socket without unread data would end before the next turn.
  socket.unshift(Buffer.concat([text, head]));

  // Node still uses its parser in this turn.
  setImmediate(() => {
    if (socket.destroyed) return;
    server.emit("encrypted" in socket ? "secureConnection" : "connection", socket);
  });
}
