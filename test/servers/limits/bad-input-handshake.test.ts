import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { Hostile } from "../../support/transports/hostile.js";
import { frame, handshakeText, RawWebSocket } from "../../support/transports/raw-websocket.js";
import { until } from "../../support/wait.js";

const TARGET = "/socket/websocket?vsn=2.0.0";

let hostile: Hostile;

/** A TCP connection. */
interface Raw {
  readonly socket: Socket;
  /** The received text. */
  text(): string;
  /** Resolves with the received text when the server has closed the connection. */
  ended(): Promise<string>;
}

function dial(): Raw {
  const socket = connect({ host: "127.0.0.1", port: hostile.port, allowHalfOpen: true });
  let text = "";
  let isClosed = false;
  socket.on("error", () => {});
  socket.on("data", (chunk) => {
    text += chunk.toString("latin1");
  });
  for (const event of ["end", "close"]) socket.on(event, () => (isClosed = true));
  const ended = async (): Promise<string> => {
    await until(() => isClosed, "the server closes the connection", 30_000);
    socket.destroy();
    return text;
  };
  return { socket, text: () => text, ended };
}

/** Sends a request. Returns the response when the server has closed the connection. */
function answerTo(text: string): Promise<string> {
  const raw = dial();
  raw.socket.write(text, "latin1");
  return raw.ended();
}

const status = (answer: string): string => answer.split("\r\n")[0] ?? "";

beforeAll(async () => {
  hostile = await Hostile.start(async () => {});
  for (let i = 0; i < 20; i++) await answerTo("GET / HTTP/1.1\r\n\r\n");
});

afterEach(() => hostile.witness.isWell());

afterAll(async () => {
  try {
    await hostile.expectNothingLeft(4_000_000);
  } finally {
    await hostile.stop();
  }
});

describe("an invalid HTTP request", () => {
  it.each([
    ["plain text", "hello\r\n\r\n", "400 Bad Request"],
    ["TLS", "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", "400 Bad Request"],
    ["HTTP/2 with prior knowledge", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "400 Bad Request"],
    ["a header without a name", "GET / HTTP/1.1\r\n: x\r\n\r\n", "400 Bad Request"],
    ["a NUL in a header", "GET / HTTP/1.1\r\nhost: a\0b\r\n\r\n", "400 Bad Request"],
    [
      "two content-length headers",
      "POST / HTTP/1.1\r\nhost: a\r\ncontent-length: 1\r\ncontent-length: 2\r\n\r\n",
      "400 Bad Request",
    ],
    ["no host header", "GET / HTTP/1.1\r\n\r\n", "400 Bad Request"],
    [
      "one header of 100,000 characters",
      `GET / HTTP/1.1\r\nhost: a\r\nx: ${"y".repeat(100_000)}\r\n\r\n`,
      "431 Request Header Fields Too Large",
    ],
    [
      "10,000 headers",
      `GET / HTTP/1.1\r\nhost: a\r\n${"x: y\r\n".repeat(10_000)}\r\n`,
      "431 Request Header Fields Too Large",
    ],
    [
      "a URL of 100,000 characters",
      `GET /${"x".repeat(100_000)} HTTP/1.1\r\nhost: a\r\n\r\n`,
      "431 Request Header Fields Too Large",
    ],
  ])("is refused, and its connection is closed: %s", async (_what, text, expected) => {
    expect(status(await answerTo(text))).toBe(`HTTP/1.1 ${expected}`);
  });
});

describe("a refused handshake", () => {
  it.each([
    ["another path", handshakeText("/nowhere"), 404],
    ["the origin of another host", handshakeText(TARGET, { origin: "https://evil.example" }), 403],
    ["an empty sec-websocket-key", handshakeText(TARGET, { "sec-websocket-key": "" }), 400],
    ["a connect callback that throws", handshakeText(`${TARGET}&connect=throw`), 500],
    ["a connect callback that never resolves", handshakeText(`${TARGET}&connect=hang`), 503],
  ])("gets the name of the node, and its connection is closed: %s", async (_what, text, expected) => {
    const answer = await answerTo(text);
    expect(status(answer)).toMatch(new RegExp(`^HTTP/1.1 ${expected} `));
    expect(answer).toContain("x-simurgh-node: hostile@test\r\n");
  });
});

describe("a handshake of 15 KB", () => {
  const long = 15_000;
  it.each([
    ["origin", handshakeText(TARGET, { origin: `http://${"a.".repeat(long / 2)}` })],
    ["origin with a bracket", handshakeText(TARGET, { origin: `//[${":".repeat(long)}` })],
    ["query names", handshakeText(`${TARGET}&${"a[".repeat(long / 2)}`)],
    ["query of percent signs", handshakeText(`${TARGET}&a=${"%".repeat(long)}`)],
    ["subprotocols", handshakeText(TARGET, { "sec-websocket-protocol": ", ".repeat(long / 2) })],
    ["extensions", handshakeText(TARGET, { "sec-websocket-extensions": `a;${" ".repeat(long)}b` })],
    ["path", handshakeText(`/socket${"/..".repeat(long / 3)}`)],
  ])("is answered quickly, also with a long %s", async (_what, text) => {
    const startMs = performance.now();
    for (let i = 0; i < 5; i++) {
      const raw = dial();
      raw.socket.write(text);
      await until(() => raw.text().includes("\r\n\r\n"), "the response");
      raw.socket.destroy();
    }
    expect(performance.now() - startMs, "a slow regular expression takes much longer").toBeLessThan(10_000);
  });
});

it("a request with a body that offers an unknown upgrade gets the normal response", async () => {
  const text = handshakeText("/health", { upgrade: "h2c", "content-length": "3" });
  expect(status(await answerTo(`${text}abc`))).toBe("HTTP/1.1 200 OK");
});

describe("a slow client", () => {
  it("receives 408 if its handshake is not complete in time", async () => {
    const slow = Array.from({ length: 20 }, dial);
    const silent = Array.from({ length: 20 }, dial);
    const text = handshakeText(TARGET);
    let sent = 0;
    const timer = setInterval(() => {
      for (const { socket } of slow) if (socket.writable) socket.write(text[sent] ?? "");
      sent += 1;
    }, 200);
    const answers = await Promise.all([...slow, ...silent].map((raw) => raw.ended()));
    clearInterval(timer);
    expect(sent, "the handshake was not complete").toBeLessThan(text.length);
    expect(new Set(answers.map(status))).toEqual(new Set(["HTTP/1.1 408 Request Timeout"]));
    const { stats } = await hostile.facts();
    expect(stats["headersTimeoutMs or requestTimeoutMs"]).toBe(answers.length);
  });
});

describe("a half-closed connection", () => {
  it.each([
    ["without a request", "", ""],
    ["with half a handshake", handshakeText(TARGET).slice(0, 60), "HTTP/1.1 400 Bad Request"],
  ])("%s is closed", async (_when, text, answer) => {
    const raw = dial();
    raw.socket.end(text);
    expect(status(await raw.ended())).toBe(answer);
  });

  it("receives the response to its handshake before the server closes it", async () => {
    const answers: string[] = [];
    for (const target of [TARGET, `${TARGET}&connect=hang`, "/nowhere"]) {
      const raw = dial();
      raw.socket.end(handshakeText(target));
      answers.push(status(await raw.ended()));
    }
    expect(answers).toEqual([
      "HTTP/1.1 101 Switching Protocols",
      "HTTP/1.1 503 Service Unavailable",
      "HTTP/1.1 404 Not Found",
    ]);
  });

  it.each([
    ["without a message", ""],
    ["with half a frame", frame("hello").subarray(0, 4)],
    ["with half a message", frame("hello", { fin: false })],
    ["with a joined channel", frame('["1","1","room:1","phx_join",{}]')],
    ["with a running join", frame('["1","1","room:slow","phx_join",{}]')],
  ])("%s is closed after the handshake", async (_when, bytes) => {
    const raw = await RawWebSocket.open(hostile.port);
    raw.send(bytes);
    raw.socket.end();
    await until(() => raw.closed, "the server closes the connection");
    raw.destroy();
  });
});

describe("a connection that is reset", () => {
  it("leaks no resources at any stage", async () => {
    const stages: ((raw: RawWebSocket) => void)[] = [
      () => {},
      (raw) => raw.send(handshakeText(TARGET).slice(0, 60)),
      (raw) => raw.send(handshakeText(TARGET)),
      (raw) => raw.send(handshakeText(`${TARGET}&connect=hang`)),
      (raw) => raw.send(handshakeText("/nowhere")),
    ];
    const open: (string | Uint8Array)[] = [
      "",
      frame("hello").subarray(0, 4),
      frame('["1","1","room:1","phx_join",{}]'),
      frame('["1","1","room:slow","phx_join",{}]'),
      Buffer.concat([
        frame('["1","1","room:1","phx_join",{}]'),
        ...Array.from({ length: 50 }, () => frame('["1","2","room:1","slow",{}]')),
      ]),
      frame(""),
      frame("", { opcode: 8 }),
    ];
    for (let round = 0; round < 5; round++) {
      const raws = stages.map((stage) => {
        const raw = new RawWebSocket(hostile.port);
        raw.socket.once("connect", () => stage(raw));
        return raw;
      });
      for (const bytes of open) {
        const raw = await RawWebSocket.open(hostile.port);
        raw.send(bytes);
        raws.push(raw);
      }
      for (const raw of raws) await raw.reset();
    }
    await hostile.expectNothingLeft(4_000_000);
  });

  it("leaks no resources while many replies wait for the client", async () => {
    for (let round = 0; round < 5; round++) {
      const raw = await RawWebSocket.open(hostile.port);
      raw.message("1", "1", "room:1", "phx_join", {});
      const echo = frame(`["1","2","room:1","ping",${JSON.stringify("x".repeat(100_000))}]`);
      raw.socket.pause();
      for (let i = 0; i < 50; i++) raw.send(echo);
      if (raw.socket.writableLength > 0) await Promise.race([once(raw.socket, "drain"), raw.ended()]);
      await raw.reset();
    }
    await hostile.expectNothingLeft(4_000_000);
  });
});
