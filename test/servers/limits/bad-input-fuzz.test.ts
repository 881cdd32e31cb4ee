import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Prng } from "../../support/prng.js";
import { seed as firstSeed } from "../../support/seed.js";
import { Hostile } from "../../support/transports/hostile.js";
import { randomRequest } from "../../support/transports/random-requests.js";
import { frame as makeFrame, RawWebSocket } from "../../support/transports/raw-websocket.js";
import { until } from "../../support/wait.js";

/** `FUZZ_FRAMES=10000` sends more. */
const FRAMES = Number(process.env.FUZZ_FRAMES ?? 3_000);
/** The server ignores all frames after the first invalid one, so more would not be read. */
const FRAMES_PER_CONNECTION = 5;
const CONNECTIONS_AT_ONCE = 8;
/** The close codes in `docs/protocol.md`. Undefined: the server sent no close frame. */
const CODES = new Set([undefined, 1000, 1002, 1005, 1007, 1008, 1009, 1011]);

class Random extends Prng {
  below(limit: number): number {
    return this.between(0, limit - 1);
  }

  oneOf<T>(choices: readonly T[]): T {
    // The lists are not empty.
    return this.pick(choices) as T;
  }
}

const REFS = [
  "1",
  "2",
  "",
  null,
  7,
  true,
  {},
  [],
  "\u0000",
  "\ud800",
  "__proto__",
  "x".repeat(300),
  -1.5e300,
];
const TOPICS = [
  "room:1",
  "room:2",
  "room:slow",
  "room:denied",
  "room:subscribe",
  "phoenix",
  "",
  "*",
  null,
  7,
  ["room:1"],
  {},
  "__proto__",
  "all",
];
const EVENTS = [
  "phx_join",
  "phx_join",
  "phx_leave",
  "heartbeat",
  "ping",
  "shout",
  "crash",
  "stop",
  "slow",
  "assign",
  "phx_close",
  "phx_error",
  "phx_reply",
  "constructor",
  "",
  null,
  3,
];
const PAYLOADS = [
  {},
  null,
  [],
  "text",
  0,
  true,
  { a: { b: [1, "ü", null] } },
  '{"__proto__":{"x":1}}',
  "x".repeat(2_000),
];

/** A message with a valid format and random fields. */
function validMessage(random: Random, vsn: 1 | 2): string {
  // Half of the messages are for the joined channel.
  const joinRef = random.below(2) === 0 ? "1" : random.oneOf(REFS);
  const topic = random.below(2) === 0 ? "room:1" : random.oneOf(TOPICS);
  const [ref, event, payload] = [random.oneOf(REFS), random.oneOf(EVENTS), random.oneOf(PAYLOADS)];
  if (vsn === 2) return JSON.stringify([joinRef, ref, topic, event, payload]);
  return JSON.stringify({ topic, event, payload, ref, join_ref: joinRef });
}

/** A binary push of V2. A few of its lengths are wrong. */
function binaryPush(random: Random): Buffer {
  const fields = [random.oneOf(["1", "2", ""]), "3", "room:1", random.oneOf(["ping", "shout", "phx_join"])];
  const lengths = fields.map(({ length }) => length + (random.below(20) === 0 ? random.below(300) : 0));
  const kind = random.below(10) === 0 ? random.below(256) : 0;
  return Buffer.concat([
    Buffer.from([kind, ...lengths]),
    Buffer.from(fields.join("")),
    random.bytes(random.below(20)),
  ]);
}

/** Changes, removes or repeats some of the bytes. */
function mutated(random: Random, bytes: Buffer): Buffer {
  let result = Buffer.from(bytes);
  for (let changes = 1 + random.below(4); changes > 0 && result.length > 0; changes--) {
    const at = random.below(result.length);
    const kind = random.below(4);
    if (kind === 0) result[at] = random.below(256);
    else if (kind === 1) result = result.subarray(0, at);
    else if (kind === 2) result = Buffer.concat([result.subarray(0, at), result.subarray(at + 1)]);
    else result = Buffer.concat([result.subarray(0, at), result.subarray(at >> 1)]);
  }
  return result;
}

/** A random frame, often an invalid one. */
function randomFrame(random: Random, vsn: 1 | 2): Buffer {
  const message = Buffer.from(validMessage(random, vsn));
  switch (random.below(10)) {
    case 0:
      return makeFrame(random.bytes(random.below(200)), { opcode: 1 + random.below(2) });
    case 1:
      return makeFrame(mutated(random, message));
    case 2:
      return mutated(random, makeFrame(message));
    case 3:
      return makeFrame(message, {
        opcode: random.below(16),
        fin: random.below(3) > 0,
        reserved: random.below(20) === 0 ? 1 + random.below(7) : 0,
        masked: random.below(30) > 0,
      });
    case 4:
      return makeFrame(binaryPush(random), { opcode: 2 });
    case 5:
      return makeFrame(mutated(random, binaryPush(random)), { opcode: 2 });
    default:
      return makeFrame(message);
  }
}

/** Sends random frames on a new connection. Returns the close code of the server, if it sent one. */
async function attack(random: Random, port: number): Promise<number | undefined> {
  const vsn = random.oneOf([1, 2] as const);
  const path = random.oneOf(["/socket/websocket", "/deflate/websocket"]);
  const raw = await RawWebSocket.open(port, `${path}?vsn=${vsn}.0.0`);
  const join = { topic: "room:1", event: "phx_join", payload: {}, ref: "1", join_ref: "1" };
  if (vsn === 1) raw.send(makeFrame(JSON.stringify(join)));
  else raw.message("1", "1", "room:1", "phx_join", {});
  await until(() => raw.frames.length > 0, "the join reply");
  for (let i = 0; i < FRAMES_PER_CONNECTION; i++) raw.send(randomFrame(random, vsn));
  // Ends a connection that is still open. After an incomplete frame, the server reads this one as its data.
  raw.send(makeFrame(Uint8Array.of(3, 232), { opcode: 8 }));
  raw.socket.end();
  await until(() => raw.closed, "the server closes the connection", 20_000);
  raw.destroy();
  return raw.closeCode;
}

let hostile: Hostile;

async function fuzz(port: number, seed: number, frames: number): Promise<Map<number | undefined, number>> {
  const codes = new Map<number | undefined, number>();
  let left = frames / FRAMES_PER_CONNECTION;
  const worker = async (random: Random): Promise<void> => {
    while (left > 0) {
      left -= 1;
      const code = await attack(random, port);
      codes.set(code, (codes.get(code) ?? 0) + 1);
    }
  };
  await Promise.all(Array.from({ length: CONNECTIONS_AT_ONCE }, (_, i) => worker(new Random(seed + i))));
  return codes;
}

beforeAll(async () => {
  hostile = await Hostile.start(async (port) => {
    await fuzz(port, 1, 1_000);
  });
});

afterAll(() => hostile.stop());

describe("random frames", () => {
  it("cause only documented close codes, and no resources leak", async () => {
    const codes = await fuzz(hostile.port, firstSeed, FRAMES);
    expect([...codes.keys()].filter((code) => !CODES.has(code))).toEqual([]);
    for (const code of [1002, 1007, 1011]) expect(codes.get(code), `closes with ${code}`).toBeGreaterThan(0);
    await hostile.expectNothingLeft(4_000_000);
    const { stats, logged } = await hostile.facts();
    expect(stats.joins_total, "most connections joined a channel").toBeGreaterThan(0.15 * FRAMES);
    expect(stats.channel_crashes_total, "some frames reached a handler").toBeGreaterThan(0);
    expect(logged.error + logged.warn, "the log has a limited rate").toBeLessThan(100);
  });
});

it("1,000 random requests leak no resources", async () => {
  const random = new Random(firstSeed);
  for (let i = 0; i < 1_000; i++) {
    const raw = new RawWebSocket(hostile.port);
    const bytes = mutated(random, Buffer.from(randomRequest(random), "latin1"));
    raw.socket.end(bytes);
    await until(() => raw.closed, `the end of ${JSON.stringify(bytes.toString("latin1"))}`, 20_000);
    raw.destroy();
  }
  await hostile.expectNothingLeft(4_000_000);
});
