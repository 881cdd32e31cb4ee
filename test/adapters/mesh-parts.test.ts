import { readFileSync } from "node:fs";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { createCounters } from "../../src/adapters/mesh/counters.js";
import { FrameReader } from "../../src/adapters/mesh/frame-reader.js";
import { decodeHello } from "../../src/adapters/mesh/handshake.js";
import { decodeInterest, encodeInterest } from "../../src/adapters/mesh/interest-sync.js";
import { mesh } from "../../src/adapters/mesh/mesh.js";
import {
  defaultLimits,
  defaultTiming,
  type MeshOptions,
  parsePeer,
} from "../../src/adapters/mesh/options.js";
import { SendQueue, Turn } from "../../src/adapters/mesh/send-queue.js";
import { encodeFrame, kinds } from "../../src/adapters/mesh/wire.js";
import { formatHostPort } from "../../src/cluster/node-address.js";
import { backoffMs } from "../../src/shared/backoff.js";
import { SimurghError } from "../../src/shared/errors.js";
import { testSecret } from "../support/engines/pubsub-engines.js";
import { rawHello } from "../support/engines/raw-peer.js";

it("the send queue of a link writes all waiting frames, in order, when the link drains", () => {
  const written: number[] = [];
  const write = (bytes: Uint8Array) => {
    written.push(...bytes);
    return false;
  };
  const link = { remote: "", queuedBytes: 0, write, end() {}, destroy() {} };
  const sendQueue = new SendQueue(new Turn((flush) => flush()), link, 1_000, createCounters());
  for (const n of [1, 2, 3]) {
    sendQueue.add(Uint8Array.of(n));
    sendQueue.flush();
  }
  expect(written).toEqual([1]);
  sendQueue.onDrain();
  expect(written).toEqual([1, 2, 3]);
});

describe("the frame reader of the mesh", () => {
  const frames = fc.array(fc.tuple(fc.integer({ min: 0, max: 255 }), fc.uint8Array({ maxLength: 300 })), {
    maxLength: 30,
  });

  it("returns the same frames for every way to split the stream", () => {
    fc.assert(
      fc.property(frames, fc.array(fc.integer({ min: 1, max: 400 }), { minLength: 1 }), (sent, cuts) => {
        const stream = Buffer.concat(sent.map(([kind, body]) => encodeFrame(kind, body)));
        const got: [number, Uint8Array][] = [];
        const reader = new FrameReader(1_000, (buffer, start, end) => {
          got.push([buffer[start] ?? -1, new Uint8Array(buffer.subarray(start + 1, end))]);
          return true;
        });
        for (let offset = 0, i = 0; offset < stream.length; i++) {
          const size = cuts[i % cuts.length] ?? 1;
          // A network may pass a plain Uint8Array instead of a Buffer.
          expect(reader.push(new Uint8Array(stream.subarray(offset, offset + size)))).toBe(true);
          offset += size;
        }
        expect(got).toEqual(sent);
      }),
    );
  });

  it("returns no frame above the limit for random data", () => {
    fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 500 })), (pieces) => {
        const reader = new FrameReader(1_000, (_buffer, start, end) => {
          expect(end - start).toBeLessThanOrEqual(1_000);
          return true;
        });
        for (const piece of pieces) if (!reader.push(piece)) return;
      }),
    );
  });

  it("stops when the handler returns false", () => {
    let count = 0;
    const reader = new FrameReader(1_000, () => {
      count += 1;
      return count < 2;
    });
    reader.push(Buffer.concat([encodeFrame(1), encodeFrame(2), encodeFrame(3)]));
    expect(count).toBe(2);
  });
});

describe("the codecs of the mesh", () => {
  it("decode every hello, and no other data", () => {
    fc.assert(
      fc.property(fc.stringMatching(/^[!-~]{1,60}$/), fc.nat(65_535), (name, healthPort) => {
        const hello = rawHello(name, { healthPort });
        expect(decodeHello(Buffer.from(JSON.stringify(hello)))).toEqual(hello);
        for (const field of Object.keys(hello)) {
          expect(decodeHello(Buffer.from(JSON.stringify({ ...hello, [field]: null })))).toBeUndefined();
        }
      }),
    );
    fc.assert(fc.property(fc.json(), (text) => void expect(decodeHello(Buffer.from(text))).toBeUndefined()));
  });

  it("decode every encoded change of interest, and do not throw for other data", () => {
    const topics = fc.array(fc.string({ unit: "grapheme", maxLength: 200 }));
    fc.assert(
      fc.property(topics, fc.nat(2 ** 40), (changes, sequence) => {
        const decoded = encodeInterest(sequence, changes).map((frame) => decodeInterest(frame.subarray(5)));
        expect(decoded.flatMap((change) => change?.changes ?? [])).toEqual(changes);
        expect(decoded.map((change) => change?.sequence)).toEqual(decoded.map((_, i) => sequence + i));
      }),
    );
    fc.assert(fc.property(fc.uint8Array(), (bytes) => void decodeInterest(Buffer.from(bytes))));
  });
});

describe("the backoff of reconnects", () => {
  it("grows exponentially up to its limit, with full jitter", () => {
    expect([0, 1, 2, 3, 4, 5, 60, 5_000].map((attempt) => backoffMs(attempt, 100, 2_000, 1))).toEqual([
      100, 200, 400, 800, 1_600, 2_000, 2_000, 2_000,
    ]);
    expect(backoffMs(5, 100, 2_000, 0.25)).toBe(500);
    expect(backoffMs(5, 100, 2_000, 0)).toBe(0);
  });
});

describe("parsePeer", () => {
  it.each([
    ["10.0.0.1:7000", { host: "10.0.0.1", port: 7000 }, []],
    ["n1@10.0.0.1:7000", { host: "10.0.0.1", port: 7000 }, ["n1", "n1@10.0.0.1"]],
    ["n1@a@host.test:1", { host: "host.test", port: 1 }, ["n1@a", "n1@a@host.test"]],
    ["[::1]:65535", { host: "::1", port: 65535 }, []],
    ["n1@[fe80::1%eth0]:9", { host: "fe80::1%eth0", port: 9 }, ["n1", "n1@fe80::1%eth0"]],
    [" 10.0.0.1:7000", { host: "10.0.0.1", port: 7000 }, []],
  ])("accepts %s", (text, address, names) => {
    expect(parsePeer(text)).toMatchObject({ address, names });
    expect(text.endsWith(formatHostPort(address))).toBe(true);
  });

  it.each([
    "",
    "host",
    "host:",
    ":7000",
    "@host:1",
    "host:0",
    "host:65536",
    "::1:7000",
    "a b:1",
    "[::1]",
    "x:1:2",
  ])('rejects "%s"', (text) => {
    expect(() => parsePeer(text)).toThrow(SimurghError);
  });
});

describe("invalid mesh options", () => {
  const bad: [string, unknown][] = [
    ["no secret", {}],
    ["an empty list of secrets", { secret: [] }],
    ["a short secret", { secret: "too short" }],
    ["a list with a short secret", { secret: [testSecret, "short"] }],
    ["a secret that is not a string", { secret: 1234567890123456 }],
    ["a peer without a port", { secret: testSecret, peers: ["n1@host"] }],
    ["a limit of 0", { secret: testSecret, limits: { linksMax: 0 } }],
    ["a limit that is not a number", { secret: testSecret, limits: { linksMax: Number.NaN } }],
    ["a timing of half a millisecond", { secret: testSecret, timing: { dialTimeoutMs: 0.5 } }],
    ["frames too small for the longest topic", { secret: testSecret, limits: { frameBytesMax: 1_000 } }],
    ["a queue smaller than a frame", { secret: testSecret, limits: { queueBytesMax: 1_000_000 } }],
    [
      "a timeout shorter than two heartbeats",
      { secret: testSecret, timing: { heartbeatPeriodMs: 100, heartbeatTimeoutMs: 199 } },
    ],
    ["a port out of range", { secret: testSecret, listen: { port: 70_000 } }],
  ];

  it.each(bad)("throw mesh_config_invalid: %s", (_what, options) => {
    expect(() => mesh(options as MeshOptions)).toThrow(
      expect.objectContaining({ name: "SimurghError", code: "mesh_config_invalid" }),
    );
  });

  it("do not include undefined, which selects the default", () => {
    const options = { secret: testSecret, limits: { linksMax: undefined } } as unknown as MeshOptions;
    expect(() => mesh(options)).not.toThrow();
  });
});

describe("docs/mesh.md", () => {
  const text = readFileSync(new URL("../../docs/mesh.md", import.meta.url), "utf8");
  const shown = (value: number) =>
    value >= 1_048_576 && value % 1_048_576 === 0 ? `${value / 1_048_576} MiB` : value.toLocaleString("en");

  it.each(Object.entries({ ...defaultLimits, ...defaultTiming }))(
    "contains the default of %s, %d",
    (name, value) => {
      const rows = text.split("\n").filter((line) => line.startsWith(`| \`${name}\``));
      expect(rows).toHaveLength(1);
      expect(rows[0]?.split("|").at(-2)?.trim()).toBe(shown(value));
    },
  );
});

it("the numbers of the frames stay the same, because nodes of two releases are linked during a deploy", () => {
  const { hello, proof, refuse, accept, heartbeat, interest, interestAck, leave, ...later } = kinds;
  expect([hello, proof, refuse, accept]).toEqual([1, 2, 3, 4]);
  expect([heartbeat, interest, interestAck, leave]).toEqual([16, 17, 18, 19]);
  expect(later).toEqual({
    history: 20,
    relayOpen: 21,
    relay: 22,
    moved: 23,
    peerUp: 24,
    message: 32,
    copy: 33,
  });
});
