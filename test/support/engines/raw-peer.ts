import net from "node:net";
import { onTestFinished } from "vitest";
import { FrameReader } from "../../../src/adapters/mesh/frame-reader.js";
import { Handshake, type Hello } from "../../../src/adapters/mesh/handshake.js";
import { encodeFrame, kinds, wireVersion } from "../../../src/adapters/mesh/wire.js";
import { until } from "../wait.js";
import { systemParts, testSecret } from "./pubsub-engines.js";

/** A received frame. */
export interface RawFrame {
  readonly kind: number;
  readonly body: Buffer;
}

/** A TCP connection to a mesh node. The test can send any data. */
export class RawPeer {
  readonly frames: RawFrame[] = [];
  closed = false;
  readonly socket: net.Socket;
  readonly #reader = new FrameReader(0x7fff_ffff, (buffer, start, end) => {
    this.frames.push({ kind: buffer[start] ?? 0, body: Buffer.from(buffer.subarray(start + 1, end)) });
    return true;
  });

  constructor(socket: net.Socket) {
    this.socket = socket;
    socket.on("data", (bytes: Buffer) => void this.#reader.push(bytes));
    socket.on("error", () => {});
    socket.on("close", () => {
      this.closed = true;
    });
    onTestFinished(() => void socket.destroy());
  }

  send(...pieces: (Uint8Array | string)[]): void {
    for (const piece of pieces) this.socket.write(piece);
  }

  async next(kind: number): Promise<Buffer> {
    const found = await until(
      () => this.frames.find((frame) => frame.kind === kind) ?? this.closed,
      `the node sends frame ${kind}`,
    );
    if (found === true) throw new Error(`closed before frame ${kind}`);
    this.frames.splice(this.frames.indexOf(found), 1);
    return found.body;
  }

  async untilClosed(): Promise<void> {
    await until(() => this.closed, "the node closes the connection");
  }
}

/** Dials a node. */
export async function dialRaw(address: string): Promise<RawPeer> {
  const [host, port] = address.split(":");
  const socket = net.connect({ host, port: Number(port) });
  const peer = new RawPeer(socket);
  await until(() => socket.readyState === "open" || peer.closed, "the connection is open");
  return peer;
}

/** Accepts connections of dialling nodes. */
export async function listenRaw(): Promise<{ readonly address: string; readonly peers: RawPeer[] }> {
  const peers: RawPeer[] = [];
  const server = net.createServer((socket) => void peers.push(new RawPeer(socket)));
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  const { port } = server.address() as net.AddressInfo;
  return { address: `127.0.0.1:${port}`, peers };
}

/** The first frame of each direction. */
export const encodeHello = (hello: Hello): Buffer => encodeFrame(kinds.hello, JSON.stringify(hello));

/** A hello with fresh nonce and incarnation. */
export function rawHello(name: string, changes: Partial<Hello> = {}): Hello {
  return {
    version: wireVersion,
    nonce: Buffer.from(systemParts.random.bytes(16)).toString("hex"),
    incarnation: Buffer.from(systemParts.random.bytes(16)).toString("hex"),
    frameBytesMax: 1_048_576,
    name,
    healthPort: 0,
    ...changes,
  };
}

/** Dials a node and completes the handshake as the node `name`. */
export async function dialLinked(
  address: string,
  name: string,
  changes: Partial<Hello> = {},
): Promise<RawPeer> {
  const peer = await dialRaw(address);
  const handshake = new Handshake({
    role: "dialer",
    self: rawHello(name, changes),
    secrets: [testSecret],
    expectedNames: [],
  });
  peer.send(handshake.hello);
  for (const kind of [kinds.hello, kinds.proof]) {
    peer.send(handshake.receive(kind, await peer.next(kind)) ?? "");
  }
  await peer.next(kinds.accept);
  return peer;
}
