import { hash } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { plainMessage } from "../message.js";
import { serveBench } from "./fan-out-server.js";

/** The least that a server on `node:net` can do: it accepts each handshake, and writes one prepared frame. It checks and decodes nothing. */
const GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

const message = Buffer.from(plainMessage);
const frame = Buffer.concat([Buffer.of(0x81, message.length), message]);
/** A client's frame has a mask of four bytes. */
const RECEIVED_BYTES = frame.length + 4;

/** Each client, with the bytes of its incomplete frame. */
const sockets = new Map<Socket, number>();

function accept(this: Socket, request: Buffer): void {
  const key = /^sec-websocket-key: (.*)$/im.exec(request.toString("latin1"))?.[1];
  this.write(
    "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n" +
      `Sec-WebSocket-Accept: ${hash("sha1", key + GUID, "base64")}\r\n\r\n`,
  );
  sockets.set(this.on("data", reply), 0);
}

/** Sends one frame for each that has arrived whole. */
function reply(this: Socket, { length }: Buffer): void {
  const bytes = (sockets.get(this) ?? 0) + length;
  sockets.set(this, bytes % RECEIVED_BYTES);
  this.write(Buffer.alloc(Math.floor(bytes / RECEIVED_BYTES) * frame.length, frame));
}

function forget(this: Socket): void {
  sockets.delete(this);
}

const server = createServer({ noDelay: true }, (socket) =>
  socket.once("data", accept).on("error", forget).on("close", forget),
);
await once(server.listen(0, "127.0.0.1"), "listening");

serveBench({
  port: (server.address() as AddressInfo).port, // The address of a TCP server is an AddressInfo.
  broadcast() {
    for (const socket of sockets.keys()) socket.write(frame);
  },
});
