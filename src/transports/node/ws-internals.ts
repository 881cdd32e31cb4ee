/**
 * The public API of `ws` takes a connection only before its handshake, and `NodeSink` gives it one that has long been open. So this
 * file does what `WebSocketServer` does after a handshake, with members that the types of `ws` leave out. No other file uses them.
 */
import { constants } from "node:buffer";
import type { Socket } from "node:net";
import * as ws from "ws";
import { inflateMessage } from "./inflate-message.js";
import { DEFLATE } from "./upgrade-response.js";

export type WsOptions = ws.ServerOptions & { readonly closeTimeout?: number };

interface Deflate {
  accept(offers: unknown): void;
  decompress(data: Buffer, isLast: boolean, done: (error: Error | null, data?: Buffer) => void): void;
}

interface PackageInternals {
  readonly extension: { parse(header: string): Record<string, unknown> };
  readonly PerMessageDeflate: new (options: { isServer: true; maxPayload: number | undefined }) => Deflate;
}

interface SocketInternals {
  _extensions: Record<string, Deflate>;
  setSocket(socket: Socket, head: Buffer, options: WsOptions): void;
}

const DEFLATE_NAME = "permessage-deflate";
const NOTHING = Buffer.alloc(0);

/** Adds the defaults of a `WebSocketServer`, such as its limits for fragments. */
export function resolveWsOptions(options: WsOptions): WsOptions {
  return new ws.WebSocketServer({ ...options, noServer: true, clientTracking: false }).options;
}

/** The arguments for the constructor of a WebSocket on the side of the server. Its types allow only the first. */
export function serverSideArguments(options: WsOptions): [address: null] {
  return [null, undefined, options] as unknown as [null];
}

/** Lets a new WebSocket read `head`, and then the socket. */
export function attachSocket(
  webSocket: ws.WebSocket,
  socket: Socket,
  head: Buffer,
  { options, isCompressed }: { readonly options: WsOptions; readonly isCompressed: boolean },
): void {
  // The types of `ws` leave these members out.
  const internals = webSocket as unknown as SocketInternals;

  if (isCompressed) internals._extensions = { [DEFLATE_NAME]: createDeflate(options) };
  internals.setSocket(socket, head, options);
}

function createDeflate({ maxPayload }: WsOptions): Deflate {
  // `ws` exports both, but its types do not.
  const { extension, PerMessageDeflate } = ws as unknown as PackageInternals;

  const deflate = new PerMessageDeflate({ isServer: true, maxPayload });
  deflate.accept(extension.parse(DEFLATE)[DEFLATE_NAME]);
  inflateWholeMessages(deflate, maxPayload ?? constants.MAX_LENGTH);
  return deflate;
}

/**
 * `ws` drops the blocks after a final one, so `inflateMessage` gets each message when it is complete. `ws` limits the size and the number
 * of the fragments. It also reads an invalid message again, because it has the close codes.
 */
function inflateWholeMessages(deflate: Deflate, bytesMax: number): void {
  const decompressWithWs = deflate.decompress.bind(deflate);
  const fragments: Buffer[] = [];

  deflate.decompress = (data, isLast, done) => {
    if (!isLast) {
      // A copy, because `data` would keep all that was read with it.
      fragments.push(Buffer.from(data));
      // `done` reads the next fragment: called at once, it would overflow the stack.
      queueMicrotask(() => done(null, NOTHING));
      return;
    }

    const compressed = fragments.length === 0 ? data : Buffer.concat([...fragments.splice(0), data]);

    void inflateMessage(compressed, bytesMax).then((message) => {
      if (message === undefined) decompressWithWs(compressed, true, done);
      else done(null, message);
    });
  };
}
