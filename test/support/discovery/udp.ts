import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { onTestFinished } from "vitest";

/** Returns a free UDP port. */
export async function freeUdpPort(): Promise<number> {
  const socket = createSocket("udp4");
  socket.bind(0, "0.0.0.0");
  await once(socket, "listening");
  const { port } = socket.address();
  await new Promise<void>((resolve) => socket.close(() => resolve()));
  return port;
}

/** A member of a gossip group on the loopback interface that records and sends packets. It is closed after the test. */
export async function gossipTap(port: number, group = "239.255.45.89") {
  const socket: Socket = createSocket({ type: "udp4", reuseAddr: true });
  const received: Buffer[] = [];
  socket.on("message", (packet) => received.push(packet));
  socket.bind(port, "0.0.0.0");
  await once(socket, "listening");
  socket.addMembership(group, "127.0.0.1");
  socket.setMulticastInterface("127.0.0.1");
  onTestFinished(() => new Promise<void>((resolve) => socket.close(() => resolve())));
  const send = (packet: Uint8Array) =>
    new Promise<void>((resolve, reject) => {
      socket.send(packet, port, group, (error) => (error ? reject(error) : resolve()));
    });
  return { received, send };
}
