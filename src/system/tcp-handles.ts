/**
 * Node has a TCP handle below each `Socket`. A WebSocket client rarely needs the stream around it, which costs much of a connect, of
 * each message, and of the client's memory. Handles are no public API, so no other file uses their members.
 */
import type { SendHandle } from "node:child_process";
import cluster from "node:cluster";
import { writeSync } from "node:fs";
import { type Server, Socket, type SocketConstructorOpts } from "node:net";

export interface HandleReader {
  /** The total size of what `handleReceived` has been given. */
  readonly bytesRead: number;
  handleReceived(bytes: Buffer): void;
  /** Nothing more will arrive: the client has ended its side, or the connection has failed. */
  handleEnded(): void;
  handleClosed(): void;
  destroy(): void;
}

export interface TcpHandle {
  /** Negative as soon as anyone has begun to close the handle. */
  readonly fd: number;
  readonly bytesRead: number;
  readonly writeQueueSize: number;
  /** Ours. All handles share their callbacks, which find the reader here. */
  reader?: HandleReader | undefined;
  /** Tells a later `Socket` that `readStart` was called. */
  reading: boolean;
  onread: (this: TcpHandle, data?: ArrayBuffer) => void;
  onconnection: (status: number, client: TcpHandle) => void;
  setNoDelay(isOn: boolean): number;
  readStart(): number;
  getpeername(into: PeerName): number;
  close(done: (this: TcpHandle) => void): void;
}

/** Serves a connection that another process has accepted, and calls `onClosed` once at its end. */
export type TakeOverHandle = (handle: TcpHandle, onClosed: () => void) => void;

interface PeerName {
  address?: string;
  port?: number;
}

const METHODS = ["onconnection", "setNoDelay", "readStart", "getpeername", "close"] as const;
const NUMBERS = ["fd", "bytesRead", "writeQueueSize"] as const;
const SETTABLE = ["reading", "onread"] as const;

/** False once Node has passed a buffer with more than one read in it. The rest of such a buffer may belong to other clients. */
let areReadsExact = true;

/** Undefined if it is closed. */
function handleOf(owner: Server | Socket): TcpHandle | undefined {
  return Reflect.get(owner, "_handle") ?? undefined;
}

/** For `send` of a child process, which then gets a bare handle. It stays open in this process too. */
export function sendable(owner: Server | Socket): SendHandle | undefined {
  // The types of `send` leave out bare handles.
  return handleOf(owner) as SendHandle | undefined;
}

/**
 * Whether the clients of a listening server can do without streams. Their handles have the same class as its own. There is no descriptor
 * on Windows. Other runtimes only imitate handles, and the `disconnect` of a `node:cluster` worker waits only for streams.
 */
export function hasUsableHandles(server: Server): boolean {
  const handle = handleOf(server);
  if (handle === undefined || process.versions.deno !== undefined || cluster.isWorker) return false;

  return (
    METHODS.every((name) => typeof handle[name] === "function") &&
    NUMBERS.every((name) => handle[name] >= 0) &&
    SETTABLE.every((name) => name in handle)
  );
}

/** Passes the server's clients to `onClient`, instead of emitting `connection`. The server MUST have usable handles. */
export function acceptHandles(server: Server, onClient: (client: TcpHandle) => void): void {
  const listener = handleOf(server);
  if (listener === undefined) return;

  const reportFailure = listener.onconnection.bind(listener);
  listener.onconnection = (status, client) =>
    status === 0 ? onClient(client) : reportFailure(status, client);
}

/** Returns false if the connection has to be read through a stream. */
export function startReading(handle: TcpHandle, reader: HandleReader): boolean {
  handle.setNoDelay(true);
  if (!areReadsExact) return false;

  handle.reader = reader;
  handle.onread = onRead;
  handle.reading = handle.readStart() === 0;
  return handle.reading;
}

function onRead(this: TcpHandle, data?: ArrayBuffer): void {
  const { reader } = this;
  if (reader === undefined) return;

  if (data === undefined) reader.handleEnded();
  else if (reader.bytesRead + data.byteLength === this.bytesRead) reader.handleReceived(Buffer.from(data));
  else giveUpReading(reader);
}

/** Only Node's own streams learn where in a larger buffer a read is. The client reconnects, and then gets a stream. */
function giveUpReading(reader: HandleReader): void {
  if (areReadsExact)
    process.emitWarning(
      `Simurgh cannot read the TCP handles of Node ${process.version}, so some clients reconnect once`,
    );

  areReadsExact = false;
  reader.destroy();
}

/** Returns how many bytes the system has taken. If it is full or the connection has failed, a write to the stream finds that out. */
export function writeNow(handle: TcpHandle, bytes: Uint8Array): number {
  // Never keep this number: the system gives the descriptor of a closed connection to the next client.
  const { fd } = handle;
  if (fd < 0) return 0;

  try {
    return writeSync(fd, bytes);
  } catch {
    return 0;
  }
}

/** Its reader is told in a later turn. */
export function closeHandle(handle: TcpHandle): void {
  handle.close(onClosed);
}

function onClosed(this: TcpHandle): void {
  this.reader?.handleClosed();
}

/** Empty if the connection is closed. */
export function peerOf(handle: TcpHandle): PeerName {
  const peer: PeerName = {};
  handle.getpeername(peer);
  return peer;
}

/** Puts a stream around the handle, as the server would have done. The stream reads and closes it from now on. */
export function streamAround(handle: TcpHandle): Socket {
  handle.reader = undefined;
  // The types leave out the option `handle`.
  return new Socket({ handle, allowHalfOpen: true, readable: true, writable: true } as SocketConstructorOpts);
}

/** The bytes that the system has not accepted. `writableLength` includes those that it has. */
export function unsentBytesOf(socket: Socket): number {
  return socket.writableLength === 0 ? 0 : (handleOf(socket)?.writeQueueSize ?? socket.writableLength);
}
