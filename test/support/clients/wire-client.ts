import { WebSocket } from "ws";
import { type AskOptions, ask } from "../http.js";
import { until } from "../wait.js";

/** A text or binary frame from the server. */
export type Received = string | Buffer;

/** A client that sends and receives frames over any transport. */
export interface WireClient {
  /** Resolves when the frame was sent. With long poll, when the server has handled it. */
  send(frame: string | Uint8Array): Promise<void>;
  /** Returns the next frame. Rejects if none arrives. */
  next(): Promise<Received>;
  /** How the connection was closed, or undefined if it is open. With long poll, the status of the last response. */
  readonly closing: { readonly code: number; readonly reason: string } | undefined;
  close(): void;
}

/** A queue of received frames. */
class Inbox {
  readonly #frames: Received[] = [];

  push(frame: Received): void {
    this.#frames.push(frame);
  }

  async next(client: Pick<WireClient, "closing">): Promise<Received> {
    await until(() => this.#frames.length > 0 || client.closing !== undefined, "the server sends a frame");
    const frame = this.#frames.shift();
    if (frame === undefined) throw new Error(`closed with ${client.closing?.code} instead of a frame`);
    return frame;
  }
}

export interface WireOptions {
  readonly protocols?: readonly string[];
  readonly headers?: Readonly<Record<string, string>>;
}

/** Connects over WebSocket. `target` is the path with the query. Rejects if the handshake fails. */
export async function openWire(port: number, target: string, options: WireOptions = {}): Promise<WireClient> {
  const { protocols = [], headers = {} } = options;
  const socket = new WebSocket(`ws://127.0.0.1:${port}${target}`, [...protocols], { headers });
  const inbox = new Inbox();
  let closing: WireClient["closing"];
  // Messages are Buffers with the default `binaryType`.
  socket.on("message", (data: Buffer, isBinary) => inbox.push(isBinary ? data : data.toString()));
  socket.on("close", (code, reason) => {
    closing = { code, reason: String(reason) };
  });
  await new Promise((resolve, reject) => {
    socket.once("open", resolve);
    socket.on("error", reject);
  });
  const client: WireClient = {
    async send(frame) {
      socket.send(frame);
    },
    next: () => inbox.next(client),
    get closing() {
      return closing;
    },
    close: () => socket.terminate(),
  };
  return client;
}

export interface PollAnswer {
  readonly http: number;
  readonly headers: NodeJS.Dict<string | string[]>;
  readonly status?: number;
  readonly token?: string;
  readonly messages?: readonly string[];
}

export async function askPoll(port: number, target: string, options: AskOptions = {}): Promise<PollAnswer> {
  const { status, headers, body } = await ask(port, target, options);
  return { ...(body === "" ? {} : JSON.parse(body)), http: status, headers };
}

export interface LongPollOptions {
  readonly headers?: Record<string, string>;
  /** Returns the port for each request. Default: always the same. */
  readonly ports?: () => number;
}

/** Connects with long poll, and polls until the session ends or the client closes. */
export async function openLongPoll(
  port: number,
  target: string,
  { headers = {}, ports = () => port }: LongPollOptions = {},
): Promise<WireClient> {
  const first = await askPoll(ports(), target, { headers });
  if (first.status !== 410 || first.token === undefined) throw new Error(`refused with ${first.status}`);
  const withToken = { ...headers, "x-phoenix-longpoll-token": first.token };
  // As in phoenix.js, the next poll has the token of the last answer.
  let latest = withToken;
  const inbox = new Inbox();
  let closing: WireClient["closing"];
  const end = (code: number) => {
    closing ??= { code, reason: "" };
  };
  const poll = async () => {
    while (closing === undefined) {
      const answer = await askPoll(ports(), target, { headers: latest });
      if (answer.token !== undefined) latest = { ...headers, "x-phoenix-longpoll-token": answer.token };
      for (const message of answer.messages ?? []) inbox.push(message);
      if (answer.status !== 200 && answer.status !== 204) end(answer.status ?? answer.http);
    }
  };
  void poll().catch(() => end(0));
  const post = async (body: string, type: string) => {
    const sent = { method: "POST", body, headers: { ...withToken, "content-type": type } };
    const { status, http } = await askPoll(ports(), target, sent);
    if (status !== 200) end(status ?? http);
  };
  const client: WireClient = {
    async send(frame) {
      if (typeof frame === "string") await post(frame, "application/json");
      else await post(Buffer.from(frame).toString("base64"), "application/x-ndjson");
    },
    next: () => inbox.next(client),
    get closing() {
      return closing;
    },
    close: () => end(0),
  };
  return client;
}

/** Sends a message as JSON. */
export function sendJson(client: WireClient, message: unknown): Promise<void> {
  return client.send(JSON.stringify(message));
}

/** Returns the next text frame, parsed. */
export async function nextJson(client: WireClient): Promise<unknown> {
  const frame = await client.next();
  if (typeof frame !== "string") throw new Error(`bytes instead of text: ${frame.toString("hex")}`);
  return JSON.parse(frame);
}
