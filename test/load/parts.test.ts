import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { generatorLimit } from "../../load/src/coordinator/generator-limit.js";
import { holds, parseAssertion } from "../../load/src/report/assertion.js";
import { durationMs } from "../../load/src/scenario/durations.js";
import { faultsError, loadScenarioFile } from "../../load/src/scenario/load-file.js";
import { parseScenario } from "../../load/src/scenario/parse-scenario.js";
import { connectAtMs, rampMs, topicCount, topicsOf } from "../../load/src/scenario/plan.js";
import { hasRole } from "../../load/src/scenario/roles.js";
import { encodeClientFrame, opcode, ServerFrames } from "../../load/src/wire/client-frames.js";
import { encodeMessage, isReply } from "../../load/src/wire/messages.js";
import { Stamps } from "../../load/src/wire/stamp.js";
import { dueTimes } from "../../load/src/worker/pacer.js";
import { seededRandom } from "../../load/src/worker/seeded-random.js";
import { planOf } from "../support/load/load-run.js";
import { frame } from "../support/transports/raw-websocket.js";

const url = "ws://localhost:4000/socket";

describe("the stamp of a message", () => {
  const stamps = new Stamps("ab12");

  it("is found in any text, and its delay can be overwritten", () => {
    const number = fc.integer({ min: 0, max: 2 ** 40 });
    const lag = fc.integer({ min: 0, max: 999_999_999 });
    const stamp = fc.record({
      ...{ worker: number, topic: number, seq: number, back: number },
      ...{ dueUs: number, lagUs: lag },
    });
    fc.assert(
      fc.property(stamp, lag, fc.json(), fc.json(), (one, lagUs, before, after) => {
        const text = `[${before},${JSON.stringify({ stamp: stamps.write(one) })},${after}]`;
        const bytes = Buffer.from(text);
        expect(stamps.read(bytes)).toEqual(one);
        stamps.setLag(bytes, lagUs);
        expect(stamps.read(bytes)).toEqual({ ...one, lagUs });
        expect(JSON.parse(bytes.toString())).toHaveLength(3);
      }),
    );
  });

  it("is ignored if it is incomplete or of another run", () => {
    const text = new Stamps("other").write({ worker: 0, topic: 0, seq: 1, back: 0, dueUs: 5, lagUs: 0 });
    expect(stamps.read(Buffer.from(text))).toBeUndefined();
    const own = stamps.write({ worker: 0, topic: 0, seq: 1, back: 0, dueUs: 5, lagUs: 0 });
    for (let cut = 0; cut < own.length; cut++) {
      expect(stamps.read(Buffer.from(own.slice(0, cut)))).toBeUndefined();
    }
  });
});

describe("the frames of a server", () => {
  const served = (text: string) => frame(text, { masked: false });

  it("are complete, however the data is split", () => {
    const texts = fc.array(fc.string({ maxLength: 300 }), { maxLength: 8 });
    fc.assert(
      fc.property(texts, fc.integer({ min: 1, max: 50 }), (wanted, cut) => {
        const bytes = Buffer.concat(wanted.map(served));
        const [got, frames]: [string[], ServerFrames] = [[], new ServerFrames()];
        for (let at = 0; at < bytes.length; at += cut) {
          const fault = frames.feed(bytes.subarray(at, at + cut), {
            onFrame: (_code, payload) => got.push(payload.toString()),
          });
          expect(fault).toBeUndefined();
        }
        expect(got).toEqual(wanted);
      }),
    );
  });

  it("are joined if a message is fragmented, with a ping in between", () => {
    const got: [number, string][] = [];
    const bytes = Buffer.concat([
      frame("ab", { masked: false, fin: false }),
      frame("?", { masked: false, opcode: opcode.ping }),
      frame("cd", { masked: false, opcode: opcode.continuation }),
    ]);
    const sink = { onFrame: (code: number, payload: Buffer) => void got.push([code, payload.toString()]) };
    expect(new ServerFrames().feed(bytes, sink)).toBeUndefined();
    expect(got).toEqual([
      [opcode.ping, "?"],
      [opcode.text, "abcd"],
    ]);
  });

  it.each([
    ["a masked frame", frame("a")],
    ["reserved bits", frame("a", { masked: false, reserved: 4 })],
    ["an unknown opcode", frame("a", { masked: false, opcode: 5 })],
    ["a continuation without a first frame", frame("a", { masked: false, opcode: opcode.continuation })],
    ["a frame above the size limit", frame("a", { masked: false, length: 2 ** 40 })],
  ])("are refused for %s", (_what, bytes) => {
    expect(new ServerFrames().feed(bytes, { onFrame: () => {} })).toEqual(expect.any(String));
  });

  it("have no mask, unlike the frames of a client", () => {
    const bytes = encodeClientFrame(opcode.text, "hello");
    expect([...bytes.subarray(0, 6)]).toEqual([0x81, 0x85, 0, 0, 0, 0]);
    expect(bytes.subarray(6).toString()).toBe("hello");
  });
});

describe("the protocol of the load clients", () => {
  it.each([
    [2, '["4","5","r","phx_reply",{}]', true],
    [2, '[null,"5","r","phx_reply",{}]', true],
    [2, '[null,null,"r","shout",{}]', false],
    [2, '["4",null,"r","shout",{}]', false],
    [2, '[ "4" , null , "r","shout",{}]', false],
    [1, '{"topic":"r","event":"phx_reply","payload":{},"ref":"1"}', true],
    [1, '{"topic":"r","event":"shout","payload":{},"ref":null}', false],
  ] as const)("distinguishes replies from broadcasts in V%i: %s", (vsn, text, expected) => {
    expect(isReply(vsn, Buffer.from(text))).toBe(expected);
  });

  it("encodes messages in V1 and V2", () => {
    expect(encodeMessage(2, "1", "2", "r", "e", "{}")).toBe('["1","2","r","e",{}]');
    expect(JSON.parse(encodeMessage(1, "1", "2", "r", "e", "{}"))).toEqual({
      ...{ topic: "r", event: "e", payload: {}, ref: "2" },
    });
  });
});

describe("a load scenario", () => {
  it("needs only a URL and a number of connections", () => {
    expect(planOf({ url, connections: 5 })).toMatchObject({
      ...{ urls: [url], vsn: 2, durationMs: 10_000, publish: null, longPollShare: 0, churn: 0 },
      topics: { name: "room:lobby", perClient: 1, clientsPerTopic: 5 },
    });
  });

  it("reports each invalid field and its expected value", () => {
    const wrong = {
      ...{ url: "ftp://x", connections: 0, ramp: { step: 2 }, topics: { perClient: "two" } },
      ...{ publish: { rate: 1, thinkTime: "1s" }, hooks: [{ at: "soon", run: "true" }], colour: "red" },
    };
    const faults = parseScenario(wrong);
    expect(Array.isArray(faults) ? faults.map(({ path }) => path).toSorted() : faults).toEqual(
      [
        "colour",
        "connections",
        "hooks[0].at",
        "publish.rate",
        "ramp.every",
        "topics.perClient",
        "url",
      ].toSorted(),
    );
  });

  it("names the item of a list that is invalid", () => {
    const faults = parseScenario({
      url,
      connections: 2,
      hooks: [
        { at: "1s", run: "a" },
        { at: "never", run: "b" },
      ],
    });
    if (!Array.isArray(faults)) throw new Error("the scenario was accepted");
    expect(faultsError("s.mjs", faults).message).toContain("s.mjs: hooks[1].at: expected a time");
  });

  it("with invalid JSON is refused with the line of the error", async () => {
    const folder = await mkdtemp(join(tmpdir(), "load-scenario-"));
    try {
      const file = join(folder, "scenario.json");
      await writeFile(file, '{\n  "url": "ws://x/",\n  connections: 2\n}');
      await expect(loadScenarioFile(file)).rejects.toMatchObject({
        message: expect.stringContaining(`${file}:3: expected JSON`),
      });
      await expect(loadScenarioFile(join(folder, "none.mjs"))).rejects.toThrow("cannot be read");
    } finally {
      await rm(folder, { recursive: true });
    }
  });

  it("distributes clients over topics, up to the maximum of each", () => {
    const plan = planOf({
      url,
      connections: 100,
      topics: { name: "room:{n}", perClient: 3, clientsPerTopic: 10 },
    });
    const sizes = new Map<number, number>();
    for (let client = 0; client < 100; client++) {
      const topics = topicsOf(plan, client);
      expect(new Set(topics).size).toBe(3);
      for (const topic of topics) sizes.set(topic, (sizes.get(topic) ?? 0) + 1);
    }
    expect(sizes.size).toBe(topicCount(plan));
    expect([...sizes.values()].every((size) => size <= 10)).toBe(true);
  });

  it("connects at a constant rate or in steps", () => {
    expect(rampMs(planOf({ url, connections: 1_001, ramp: 500 }))).toBeCloseTo(2_000, 0);
    const steps = planOf({ url, connections: 30, ramp: { step: 10, every: "2s" } });
    expect([9, 10, 29].map((client) => connectAtMs(steps, client))).toEqual([0, 2_000, 4_000]);
  });

  it("selects the same share of the clients of each worker", () => {
    const property = fc.property(
      fc.double({ min: 0, max: 1, noNaN: true }),
      fc.integer({ min: 1, max: 500 }),
      fc.integer({ min: 1, max: 4 }),
      (share, count, workers) => {
        const own = Array.from({ length: count }, (_, n) => n * workers);
        const chosen = own.filter((client) => hasRole(client, share, "storm"));
        expect(Math.abs(chosen.length - share * count)).toBeLessThanOrEqual(6);
      },
    );
    fc.assert(property);
  });
});

describe("the times of a scenario", () => {
  it.each([
    ["250ms", 250],
    ["10s", 10_000],
    ["1.5m", 90_000],
    [40, 40],
    ["40", 40],
    ["ten", expect.stringContaining("use plain numbers")],
    ["-1s", expect.stringContaining("use plain numbers")],
    [-1, undefined],
  ])("are parsed, or refused if they are invalid: %s", (text, expected) => {
    expect(durationMs(text)).toEqual(expected);
  });

  it("of messages are distributed over the workers without gaps", () => {
    const of = (worker: number) => {
      const times = dueTimes({ rate: 100, arrivals: "even", worker, workers: 3 }, seededRandom(1, ""));
      return Array.from({ length: 10 }, () => Number(times.next().value));
    };
    const all = [0, 1, 2].flatMap(of).sort((a, b) => a - b);
    expect(all).toEqual(Array.from({ length: 30 }, (_, n) => n * 10_000));
  });

  it("of a Poisson process have the configured rate, and depend only on the seed", () => {
    const draw = () => {
      const times = dueTimes({ rate: 100, arrivals: "poisson", worker: 0, workers: 1 }, seededRandom(7, ""));
      return Array.from({ length: 10_000 }, () => Number(times.next().value));
    };
    const last = draw().at(-1) ?? 0;
    expect(last / 1e6).toBeGreaterThan(95);
    expect(last / 1e6).toBeLessThan(105);
    expect(draw().at(-1)).toBe(last);
  });
});

describe("an assertion", () => {
  it("is parsed with its unit", () => {
    expect(parseAssertion("broadcast.p99 < 50ms")).toMatchObject({ compare: "<", bound: 50 });
    expect(parseAssertion("join.p99.9<=2s")).toMatchObject({
      subject: { latency: "join", stat: "p999" },
      bound: 2_000,
    });
    expect(parseAssertion("lost == 0")).toMatchObject({ subject: { counter: "lost" }, bound: 0 });
  });

  it.each([
    "",
    "lost",
    "lost is 0",
    "lost <> 0",
    "broadcast < 5ms",
    "nothing == 0",
    "lost == none",
    "broadcast.p99 < soon",
  ])("with invalid syntax is refused with the expected form: %s", (text) =>
    expect(parseAssertion(text)).toEqual(expect.any(String)),
  );

  it("passes or fails", () => {
    const assertion = parseAssertion("lost <= 3");
    if (typeof assertion === "string") throw new Error(assertion);
    expect([2, 3, 4].map((value) => holds(assertion, value))).toEqual([true, true, false]);
  });
});

describe("the generator check", () => {
  const tick = { cpu: 0.3, loopP99Ms: 1, loopMaxMs: 2, rssBytes: 1 };
  const facts = { sendLag: undefined, broadcast: undefined };

  it("passes if the load generator had enough idle time", () => {
    expect(generatorLimit({ ...facts, watches: new Map([[0, [tick, tick]]]) }).limit).toBe("none");
  });

  it.each([
    ["a core was fully used", { cpu: 0.97 }],
    ["an event loop was delayed", { loopP99Ms: 80 }],
  ])("fails if %s", (_what, change) => {
    const watches = new Map([
      [0, [tick]],
      [1, [{ ...tick, ...change }]],
    ]);
    expect(generatorLimit({ ...facts, watches })).toMatchObject({
      limit: "generator",
      text: expect.stringMatching(/^The generator was the limit/),
    });
  });

  it("fails if messages were sent too late", () => {
    const lag = { count: 9, min: 0, mean: 9, p50: 9, p90: 30, p99: 40, p999: 40, max: 40 };
    const watches = new Map([[0, [tick]]]);
    expect(generatorLimit({ ...facts, watches, sendLag: lag, broadcast: { ...lag, p99: 60 } }).limit).toBe(
      "generator",
    );
  });
});
