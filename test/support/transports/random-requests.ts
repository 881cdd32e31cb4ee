import { once } from "node:events";
import { connect, type Socket } from "node:net";
import type { Prng } from "../prng.js";
import { frame, handshakeText } from "./raw-websocket.js";

const LINES = [
  "Host: other",
  "host:",
  "x-odd:  a \t b  ",
  "x-odd: a\r\n folded",
  "x-latin: \xe9",
  "X-Empty:",
  "x y: z",
  "origin: http://127.0.0.1",
  "origin: http://evil.example",
  "cookie: a=b; c=d",
  "cookie: e=f",
  "content-length: 0",
  "connection: keep-alive",
  "upgrade: h2c",
  "sec-websocket-protocol: phoenix",
  "sec-websocket-protocol: phoenix, base64url.bearer.phx.YWJj",
  "sec-websocket-extensions: permessage-deflate; client_max_window_bits",
  "sec-websocket-version: 13",
  "sec-websocket-key: short",
  "x-forwarded-for: 1.2.3.4",
  "__proto__: x",
  "constructor: x",
];
const TARGETS = [
  "/socket/websocket?vsn=2.0.0",
  "/socket/websocket?vsn=2.0.0&a=%zz&b=%20&a=2",
  "/socket/websocket?vsn=2.0.0&no=1",
  "/socket/websocket?vsn=9",
  "//socket/websocket/?vsn=2.0.0",
  "/socket/%77ebsocket?vsn=2.0.0",
  "/socket/longpoll?vsn=2.0.0",
  "/nowhere",
  "http://x/socket/websocket?vsn=2.0.0",
  "*",
];

/** A handshake that is valid, unusual or invalid. */
export function randomRequest(random: Prng): string {
  let text = handshakeText(random.chance(0.6) ? (TARGETS[0] ?? "") : (random.pick(TARGETS) ?? ""));
  const lines = text.split("\r\n").slice(0, -2);
  for (let more = random.between(0, 2); more > 0; more--) {
    lines.splice(random.between(1, lines.length), 0, random.pick(LINES) ?? "");
  }
  if (random.chance(0.1)) lines.splice(random.between(1, lines.length - 1), 1);
  if (random.chance(0.1))
    lines[0] = lines[0]?.replace("GET", random.pick(["POST", "get", "HEAD"]) ?? "") ?? "";
  if (random.chance(0.1)) lines[0] = lines[0]?.replace("1.1", random.pick(["1.0", "1.2", "2.0"]) ?? "") ?? "";
  text = `${lines.join("\r\n")}\r\n\r\n`;
  return random.chance(0.1) ? text.replaceAll(/^[\w-]+(?=:)/gm, (name) => name.toUpperCase()) : text;
}

const message = (event: string, payload: unknown) => JSON.stringify(["1", "2", "room:1", event, payload]);

/** A frame that usually ends the connection. */
function lastFrame(random: Prng): Buffer {
  const text = message("echo", { text: "é".repeat(random.between(0, 300)) });
  const choices = [
    frame(message("echo", "x".repeat(random.between(2_950, 3_100)))),
    frame(text, { masked: false }),
    frame(text, { reserved: random.between(1, 7) }),
    frame(text, { opcode: random.between(0, 15) }),
    frame(Buffer.from([0x22, 0xff, 0xfe, 0x22])),
    frame("not JSON"),
    frame(Buffer.from([0x03, 0xe8, 0x62, 0x79, 0x65]), { opcode: 8 }),
  ];
  return random.pick(choices) ?? Buffer.alloc(0);
}

/** Frames of a client: complete messages, fragments, control frames and mistakes. */
export function randomFrames(random: Prng): Buffer {
  const parts = [frame('["1","1","room:1","phx_join",{}]')];
  for (let more = random.between(0, 6); more > 0; more--) {
    const text = message("echo", { text: "é".repeat(random.between(0, 300)) });
    const half = random.between(1, text.length);
    const choices = [
      () => [frame(text)],
      () => [frame(text)],
      () => [frame(text.slice(0, half), { fin: false }), frame(text.slice(half), { opcode: 0 })],
      () => [frame("hi", { opcode: 9 }), frame("", { opcode: 10 }), frame("x".repeat(125), { opcode: 10 })],
      () => [
        frame(Buffer.concat([Buffer.from([0, 1, 1, 6, 4]), Buffer.from("12room:1echobytes")]), { opcode: 2 }),
      ],
    ];
    parts.push(...(random.pick(choices)?.() ?? []));
  }
  // At most one: which of two faults closes the connection depends on when they arrive.
  if (random.chance(0.4)) parts.push(lastFrame(random));

  // The reply shows that everything before was handled.
  return Buffer.concat([...parts, frame('[null,"last","phoenix","heartbeat",{}]')]);
}

async function written(client: Socket, bytes: Uint8Array): Promise<void> {
  if (!client.destroyed) await new Promise((resolve) => client.write(bytes, resolve));
  await new Promise((resolve) => setTimeout(resolve, 2));
}

const CLOSE = "\u0088";
const PONG = "\u008a\u0002hi";

/** A close frame and what follows, if there is one. Its code is from 1000 to 1023. */
function closingOf(frames: string): string | undefined {
  for (let at = frames.indexOf(CLOSE); at >= 0; at = frames.indexOf(CLOSE, at + 1)) {
    if (frames.charCodeAt(at + 2) === 3) return frames.slice(at);
  }
  return undefined;
}

/** Leaves out what depends on the time of arrival: the place of a pong, and replies that a close frame overtook. */
function comparable(text: string): string {
  const [head = "", ...frames] = text.split("\r\n\r\n");
  const rest = frames.join("\r\n\r\n");
  const closing = head.startsWith("HTTP/1.1 101") ? closingOf(rest) : undefined;
  const lines = head.split("\r\n").filter((line) => !line.startsWith("Date: "));
  return [...lines, closing ?? rest.replaceAll(PONG, "").replaceAll(/"token":"[^"]*"/g, "")].join("\n");
}

/** Sends a request in pieces, and frames in others. Returns everything that the server sends, without the date. */
export async function answerTo(
  port: number,
  request: readonly string[],
  frames: readonly Buffer[],
): Promise<string> {
  const client = connect({ port, host: "127.0.0.1", noDelay: true });
  let text = "";
  let isOver = false;
  client.on("error", () => {}).on("data", (bytes) => (text += bytes.toString("latin1")));
  client.on("close", () => (isOver = true));
  await once(client, "connect");
  for (const part of request) await written(client, Buffer.from(part, "latin1"));
  const see = async (isThere: () => boolean, timeoutMs = 30_000) => {
    const until = performance.now() + timeoutMs;
    while (!isOver && !isThere() && performance.now() < until) {
      await new Promise((resolve) => setTimeout(resolve, 1));
    }
  };
  await see(() => text.includes("\r\n\r\n"));
  if (text.startsWith("HTTP/1.1 101")) {
    for (const bytes of frames) await written(client, bytes);
    await see(() => text.includes('"last"') || closingOf(text) !== undefined);
  } else await see(() => false, 50);
  client.destroy();
  return comparable(text);
}

/** Cuts bytes at random places. */
export function pieces(bytes: Buffer, random: Prng): Buffer[] {
  const cuts = Array.from({ length: random.between(0, 4) }, () => random.between(0, bytes.length));
  const at = [0, ...cuts.sort((a, b) => a - b), bytes.length];
  return at.slice(1).map((end, i) => bytes.subarray(at[i], end));
}
