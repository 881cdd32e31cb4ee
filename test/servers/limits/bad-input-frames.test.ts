import { constants, deflateRawSync } from "node:zlib";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { Hostile } from "../../support/transports/hostile.js";
import { frame, RawWebSocket } from "../../support/transports/raw-websocket.js";
import { until } from "../../support/wait.js";

const { Z_SYNC_FLUSH } = constants;
const V2 = "/socket/websocket?vsn=2.0.0";
const DEFLATE = "/deflate/websocket?vsn=2.0.0";

let hostile: Hostile;

/** Sends bytes on a new connection. Returns the close code. */
async function codeAfter(bytes: Uint8Array | string, target = V2): Promise<number | undefined> {
  const raw = await RawWebSocket.open(hostile.port, target);
  raw.send(bytes);
  return raw.ended();
}

/** Opens a connection and joins a topic. */
async function joined(topic = "room:1"): Promise<RawWebSocket> {
  const raw = await RawWebSocket.open(hostile.port);
  raw.message("1", "1", topic, "phx_join", {});
  await until(() => raw.messages.length > 0, "the join reply");
  return raw;
}

beforeAll(async () => {
  hostile = await Hostile.start(
    async (port) => {
      for (let i = 0; i < 20; i++) {
        const raw = await RawWebSocket.open(port);
        raw.send(frame("{"));
        await raw.ended();
      }
    },
    { FRAME_BYTES_MAX: "4000000" },
  );
});

afterEach(() => hostile.witness.isWell());

afterAll(async () => {
  try {
    await hostile.expectNothingLeft(4_000_000);
  } finally {
    await hostile.stop();
  }
});

describe("a frame", () => {
  const text = '[null,"1","phoenix","heartbeat",{}]';

  it.each([
    ["no mask", frame(text, { masked: false })],
    ["reserved bit 1", frame(text, { reserved: 4 })],
    ["reserved bit 2", frame(text, { reserved: 2 })],
    ["reserved bit 3", frame(text, { reserved: 1 })],
    ["opcode 3", frame(text, { opcode: 3 })],
    ["opcode 15", frame(text, { opcode: 15 })],
    ["a continuation without a first frame", frame(text, { opcode: 0 })],
    ["a new message within a fragmented one", Buffer.concat([frame("a", { fin: false }), frame("b")])],
    ["a fragmented ping", frame("a", { opcode: 9, fin: false })],
    ["a ping above 125 bytes", frame("x".repeat(126), { opcode: 9 })],
    ["a close frame with half a code", frame(Uint8Array.of(3), { opcode: 8 })],
    ["a close frame with a forbidden code", frame(Uint8Array.of(3, 237), { opcode: 8 })],
  ])("closes the connection with 1002 if it violates RFC 6455: %s", async (_what, bytes) => {
    expect(await codeAfter(bytes)).toBe(1002);
  });

  it.each([
    ["a stray continuation byte", [0x80]],
    ["an overlong encoding", [0xc0, 0xaf]],
    ["a surrogate", [0xed, 0xa0, 0x80]],
    ["a truncated sequence", [0xe2, 0x82]],
    ["a code point that is too large", [0xf4, 0x90, 0x80, 0x80]],
  ])("closes the connection with 1007 if its text is not UTF-8: %s", async (_what, bytes) => {
    expect(await codeAfter(frame(Uint8Array.from(bytes)))).toBe(1007);
    const parts = [frame("ok", { fin: false }), frame(Uint8Array.from(bytes), { opcode: 0 })];
    expect(await codeAfter(Buffer.concat(parts))).toBe(1007);
    const closeFrame = Uint8Array.from([3, 232, ...bytes]);
    expect(await codeAfter(frame(closeFrame, { opcode: 8 }))).toBe(1007);
  });

  it.each([
    ["the length in the header", frame("", { length: 4_000_001 })],
    [
      "a length above the largest safe integer",
      Buffer.concat([Buffer.from([0x81, 0xff]), Buffer.alloc(8, 0x7f)]),
    ],
    ["a text", frame("x".repeat(4_000_001))],
    ["binary data", frame(new Uint8Array(4_000_001), { opcode: 2 })],
    [
      "two fragments together",
      Buffer.concat([
        frame("x".repeat(3_000_000), { fin: false }),
        frame("x".repeat(1_000_001), { opcode: 0, fin: false }),
      ]),
    ],
  ])("closes the connection with 1009 above `frameBytesMax`: %s", async (_what, bytes) => {
    expect(await codeAfter(bytes)).toBe(1009);
  });

  it("closes the connection with 1008 if its message has too many fragments", async () => {
    const empty = frame("", { opcode: 0, fin: false });
    const flood = Buffer.concat([frame("", { fin: false }), ...Array.from({ length: 20_000 }, () => empty)]);
    expect(await codeAfter(flood)).toBe(1008);
    expect((await hostile.facts()).stats.fragments).toBe(1);
  });

  describe("with permessage-deflate", () => {
    const compressing = () =>
      RawWebSocket.open(hostile.port, DEFLATE, { "sec-websocket-extensions": "permessage-deflate" });
    const deflated = (text: string | Buffer): Buffer => deflateRawSync(text, { finishFlush: Z_SYNC_FLUSH });

    it("gets a reply", async () => {
      const raw = await compressing();
      raw.send(frame(deflated(text).subarray(0, -4), { reserved: 4 }));
      await until(() => raw.frames.length === 1, "the reply");
      expect(raw.frames[0]?.opcode, "a text frame, not a close frame").toBe(1);
      raw.destroy();
    });

    it.each([
      ["without a mask", 1002, () => frame(text, { masked: false })],
      ["without a valid message", 1011, () => frame(deflated("{").subarray(0, -4), { reserved: 4 })],
      ["with invalid compression", 1007, () => frame("nonsense", { reserved: 4 })],
      [
        "with 64 MB of decompressed data",
        1009,
        () => frame(deflated(Buffer.alloc(64_000_000)), { reserved: 4 }),
      ],
    ])("%s closes the connection with %i", async (_what, code, bytes) => {
      const raw = await compressing();
      raw.send(bytes());
      expect(await raw.ended()).toBe(code);
    });
  });
});

describe("a message", () => {
  it("gets its reply if pings arrive between its fragments", async () => {
    const raw = await joined();
    const text = Buffer.from('["1","2","room:1","ping",{"x":"ü"}]');
    raw.send(frame(text.subarray(0, 29), { fin: false }));
    for (let i = 29; i < text.length; i++) {
      raw.send(frame("", { opcode: 9 }));
      raw.send(frame(text.subarray(i, i + 1), { opcode: 0, fin: i === text.length - 1 }));
    }
    await until(() => raw.messages.length === 2, "the reply");
    expect(raw.messages[1]).toEqual([
      "1",
      "2",
      "room:1",
      "phx_reply",
      { status: "ok", response: { x: "ü" } },
    ]);
    expect(raw.frames.filter(({ opcode }) => opcode === 10)).toHaveLength(text.length - 29);
    raw.destroy();
  });

  it.each([
    ["keys of Object.prototype", '{"__proto__":{"admin":true},"constructor":{"prototype":{"admin":true}}}'],
    ["a duplicate key", '{"a":1,"a":2}'],
    ["extreme numbers", '{"a":1e308,"b":-1e308,"d":1e-400}'],
    ["escaped control characters", '{"x":"\\u0000\\u001f\\u2028"}'],
    ["many keys", `{${Array.from({ length: 50_000 }, (_, i) => `"k${i}":${i}`).join(",")}}`],
  ])("arrives in a handler as JSON.parse reads it: %s", async (_what, payload) => {
    const raw = await joined();
    raw.send(frame(`["1","2","room:1","ping",${payload}]`));
    raw.send(frame(`["1","3","room:1","assign",${payload}]`));
    await until(() => raw.messages.length === 2, "the reply");
    const expected = JSON.stringify(JSON.parse(payload));
    expect(raw.frames[1]?.payload.toString()).toBe(
      `["1","2","room:1","phx_reply",{"status":"ok","response":${expected}}]`,
    );
    expect(await raw.alive()).toBe(true);
    raw.destroy();
  });

  it("crashes only its channel if the handler echoes a number that is out of range", async () => {
    const raw = await joined();
    onTestFinished(() => raw.destroy());
    raw.send(frame('["1","2","room:1","ping",{"a":1e400}]'));

    await until(() => raw.messages.length === 2, "the answer");
    expect(raw.frames[1]?.payload.toString()).toContain("phx_error");
    expect(await raw.alive()).toBe(true);
  });
});

describe("a client that does not read", () => {
  it("is disconnected if it continues to send pings", async () => {
    const raw = await RawWebSocket.open(hostile.port);
    raw.socket.pause();
    const pings = Buffer.concat(Array.from({ length: 1_000 }, () => frame("x".repeat(125), { opcode: 9 })));
    await until(
      async () => {
        for (let i = 0; i < 20 && raw.socket.writable; i++) raw.send(pings);
        return (await hostile.facts()).stats.connections === 1;
      },
      "the server closes the connection",
      40_000,
    );
    raw.destroy();
  });

  it("is closed with 1013 when too many replies wait for it", async () => {
    const before = (await hostile.facts()).stats.bufferedBytesMax ?? 0;
    const raw = await joined();
    raw.socket.pause();
    const echo = frame(`["1","2","room:1","ping",${JSON.stringify("x".repeat(100_000))}]`);
    await until(
      async () => {
        for (let i = 0; i < 10 && raw.socket.writable; i++) raw.send(echo);
        return (await hostile.facts()).stats.bufferedBytesMax === before + 1;
      },
      "the server counts a slow client",
      40_000,
    );
    raw.socket.resume();
    expect(await raw.ended()).toBe(1013);
  });
});
