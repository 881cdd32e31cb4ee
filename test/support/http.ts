import { randomInt } from "node:crypto";
import { once } from "node:events";
import { request } from "node:http";
import { connect, createServer, type Server } from "node:net";
import { text } from "node:stream/consumers";
import { WebSocket } from "ws";
import { tryBind } from "../../src/cli/support/ports.js";

export interface Answer {
  readonly status: number;
  readonly headers: NodeJS.Dict<string | string[]>;
  readonly body: string;
}

export interface AskOptions {
  readonly method?: string;
  readonly body?: string | Buffer;
  readonly headers?: Record<string, string>;
}

/** Sends a request on a new connection to the loopback interface. Rejects if the connection fails. */
export function ask(port: number, path = "/", options: AskOptions = {}): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const { method = "GET", headers = {} } = options;
    const outgoing = request({ host: "127.0.0.1", port, path, method, headers, agent: false });
    outgoing.on("error", reject);
    outgoing.on("response", (response) => {
      const chunks: Buffer[] = [];
      response.on("data", (chunk: Buffer) => chunks.push(chunk));
      response.on("error", reject);
      response.on("end", () => {
        const body = Buffer.concat(chunks).toString();
        resolve({ status: response.statusCode ?? 0, headers: response.headers, body });
      });
    });
    outgoing.end(options.body);
  });
}

/** Sends bytes, and returns what the server answers until it closes the connection. */
export async function sendRaw(port: number, bytes: string): Promise<string> {
  const socket = connect({ port, host: "127.0.0.1" });
  socket.write(bytes);
  return text(socket);
}

/** Opens a WebSocket. */
export async function openSocket(port: number, path = "/"): Promise<WebSocket> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`);
  socket.on("error", () => {});
  await new Promise((resolve, reject) => {
    socket.once("open", resolve);
    socket.once("error", reject);
  });
  return socket;
}

/** Returns the next message. Rejects if the connection closes first. */
export async function nextMessage(socket: WebSocket): Promise<Buffer> {
  const controller = new AbortController();
  const closed = once(socket, "close", { signal: controller.signal }).then(([code]) => {
    throw new Error(`closed with ${code} before a message arrived`);
  });
  try {
    const [data] = await Promise.race([once(socket, "message", { signal: controller.signal }), closed]);
    return data;
  } finally {
    closed.catch(() => {});
    controller.abort();
  }
}

/** Below the ports that `simurgh up` chooses for its nodes. */
const [lowestPort, portsEnd] = [5_000, 10_240];
/** Ports in that range that browsers and `fetch` refuse. */
const refusedPorts = [5060, 5061, 6000, 6566, 6665, 6666, 6667, 6668, 6669, 6679, 6697, 10080];
/** The ports of this process, the oldest first. The oldest ones are released. */
const claims: Server[] = [];
const claimsMax = 256;

/** Returns a free port that no other test uses. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = randomInt(lowestPort, portsEnd);
    if (refusedPorts.includes(port)) continue;
    // The claim comes first: to try a port of another test could take it just when that test begins to listen.
    if ((await claim(port)) && (await tryBind({ host: "127.0.0.1", port })) === undefined) return port;
  }
}

/**
 * Claims a port with an abstract Unix socket. Only one process can use its name. Other systems do not have such
 * sockets.
 */
async function claim(port: number): Promise<boolean> {
  if (process.platform !== "linux") return true;
  const server = createServer().listen(`\0simurgh-port-${port}`);
  const isClaimed = await once(server, "listening").then(
    () => true,
    () => false,
  );
  if (isClaimed) claims.push(server.unref());
  if (claims.length > claimsMax) claims.shift()?.close();
  return isClaimed;
}

/** Sends raw bytes, ends this side, and returns all received bytes. */
export async function askRaw(port: number, text: string): Promise<string> {
  const socket = connect({ host: "127.0.0.1", port, allowHalfOpen: true });
  const chunks: Buffer[] = [];
  socket.on("data", (chunk) => chunks.push(chunk));
  socket.end(text);
  await once(socket, "close");
  return Buffer.concat(chunks).toString("latin1");
}
