import { readFileSync } from "node:fs";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { clientOptionsOf, parseServer } from "../../src/adapters/nats/connection/nats-driver.js";
import { nats } from "../../src/adapters/nats/nats-engine.js";
import { decodeBatch, encodeBatch } from "../../src/adapters/postgres/engine/batch.js";
import { connectClient } from "../../src/adapters/redis/connection/redis-client.js";
import { isRefusedCommand } from "../../src/adapters/redis/connection/redis-errors.js";
import { createPublisherId } from "../../src/adapters/redis/connection/redis-link.js";
import { loadRedis, redisPackage } from "../../src/adapters/redis/connection/redis-package.js";
import { redis } from "../../src/adapters/redis/redis-engine.js";
import {
  brokerLimits,
  brokerTiming,
  resolveBrokerOptions,
} from "../../src/adapters/shared/broker-options.js";
import { topicNames } from "../../src/adapters/shared/topic-names.js";
import { systemParts } from "../support/engines/pubsub-engines.js";
import { rounds } from "../support/rounds.js";

const nameOf = topicNames("simurgh", ".");
const anyTopic = fc.oneof(
  fc.string({ unit: "binary" }),
  fc.string({ unit: fc.constantFrom("=", "0", "a", ".", "*", ">", " ", "é", "\ud83d", "\udc26") }),
  fc.string({ minLength: 150, maxLength: 400 }),
);

describe("the name of a topic at a broker", () => {
  it("is different for different topics", () => {
    const property = fc.property(anyTopic, anyTopic, (one, other) => {
      expect(nameOf(one) === nameOf(other)).toBe(one === other);
    });
    fc.assert(property, { numRuns: rounds(2_000) });
  });

  it("is short and has no special characters", () => {
    const property = fc.property(anyTopic, (topic) => {
      expect(nameOf(topic)).toMatch(/^simurgh\.[th]\.[A-Za-z0-9_:/@+=-]{1,200}$/);
    });
    fc.assert(property, { numRuns: rounds(2_000) });
  });

  it.each([
    ["room:1", "simurgh.t.room:1"],
    ["", "simurgh.t.="],
    ["=", "simurgh.t.=003d"],
    ["a.*", "simurgh.t.a=002e=002a"],
    ["smörgås", "simurgh.t.sm=00f6rg=00e5s"],
    ["\ud800", "simurgh.t.=d800"],
  ])("for %j is %s", (topic, name) => {
    expect(nameOf(topic)).toBe(name);
  });

  it("is a hash for a long topic", () => {
    expect(nameOf(`${"x".repeat(200)}é`)).toMatch(/^simurgh\.h\.[\w-]{43}$/);
  });
});

it("the id of a Redis publisher does not look like a newer version to earlier releases", () => {
  const id = createPublisherId({ fraction: () => 0, bytes: (count) => new Uint8Array(count).fill(5) });
  expect([...id]).toEqual([...Buffer.from("sg"), 1, 5, 5, 5, 5, 5]);
});

it.each([
  ["OOM command not allowed when used memory > 'maxmemory'.", true],
  ["READONLY You can't write against a read only replica.", false],
  // Redis 6, in a script.
  [
    "ERR Error running script (call to f_1): @user_script:17: @user_script: 17: -READONLY You can't write",
    false,
  ],
])("the Redis error %j refuses a command, not the link: %j", async (message, isRefused) => {
  await loadRedis();
  expect(isRefusedCommand(new redisPackage.ErrorReply(message))).toBe(isRefused);
});

it("TLS in only one of two places for Redis is refused without the password", async () => {
  const { clock } = systemParts;
  const access = { url: "redis://:hush@h", where: "h", nodeName: "a", timeoutMs: 100, clock };
  const connecting = connectClient({ ...access, client: { socket: { tls: true } } }, () => {});
  await expect(connecting).rejects.toThrow(/^(?!.*hush).*rediss:/);
});

describe("parseServer", () => {
  it.each([
    ["localhost", "localhost:4222", {}],
    [" nats://h:1\n", "h:1", {}],
    ["nats://10.0.0.1:4223", "10.0.0.1:4223", {}],
    ['"nats://h:1"', "h:1", {}],
    ["tls://[::1]:4222", "[::1]:4222", { tls: {} }],
    ["nats://ada:love%40lace@h:1", "h:1", { user: "ada", pass: "love@lace" }],
    ["nats://s3cret@h:1", "h:1", { token: "s3cret" }],
  ])("parses %s", (text, host, options) => {
    const server = parseServer(text);
    expect([server.host, clientOptionsOf([server])]).toEqual([host, options]);
  });

  it.each(["http://h:1", "nats://h:port", "nats://", "", "nats://u:a/b@h", "nats://u:50%off@h"])(
    "throws for %j",
    (text) => {
      expect(() => parseServer(text)).toThrow(expect.objectContaining({ code: "engine_config_invalid" }));
    },
  );

  it("returns the first credentials, and TLS if one address requires it, as client options", () => {
    const servers = ["h1", "tls://ada:x@h2", "nats://t@h3"].map(parseServer);
    expect(clientOptionsOf(servers)).toEqual({ user: "ada", pass: "x", tls: {} });
    expect(clientOptionsOf(["h1"].map(parseServer))).toEqual({});
  });
});

describe("invalid broker options", () => {
  it.each([
    [{ prefix: "a b" }],
    [{ prefix: "a..b" }],
    [{ prefix: "" }],
    [{ prefix: "x".repeat(65) }],
    [{ limits: { messageBytesMax: 0 } }],
    [{ limits: { queueBytesMax: 100 } }],
    [{ timing: { stopTimeoutMs: 1.5 } }],
  ])("throw engine_config_invalid: %j", (options) => {
    expect(() => resolveBrokerOptions(options)).toThrow(
      expect.objectContaining({ code: "engine_config_invalid" }),
    );
  });

  it.each(["", "http://h", "redis://h:port", "redis://:a#b@h", "redis://:50%off@h"])(
    "include the Redis URL %s",
    (url) => {
      expect(() => redis({ url })).toThrow(expect.objectContaining({ code: "engine_config_invalid" }));
    },
  );

  it("do not include a Redis server without redis://, or in quotes", () => {
    for (const url of ["127.0.0.1:6379", "REDIS://h", '"rediss://:a@h:1"\n', "unix:///run/redis.sock"])
      redis({ url });
  });

  it("throw an error without the password", () => {
    for (const make of [
      () => nats({ servers: "nats://u:hush@h:p" }),
      () => redis({ url: "redis://u:hush@h:p" }),
    ]) {
      expect(make).toThrow(expect.objectContaining({ message: expect.not.stringContaining("hush") }));
    }
  });

  it("do not include undefined, which selects the default", () => {
    const { limits } = resolveBrokerOptions({ limits: { messageBytesMax: undefined as unknown as number } });
    expect(limits.messageBytesMax).toBe(4 * 1_048_576);
  });
});

describe("docs/engines.md", () => {
  const text = readFileSync(new URL("../../docs/engines.md", import.meta.url), "utf8");
  const shown = (value: number) =>
    value >= 1_048_576 ? `${value / 1_048_576} MiB` : value.toLocaleString("en");

  it.each(Object.entries({ ...brokerLimits, ...brokerTiming }))(
    "contains the default of %s, %d",
    (name, value) => {
      const rows = text.split("\n").filter((line) => line.startsWith(`| \`${name}\``));
      expect(rows).toHaveLength(1);
      expect(rows[0]?.split("|").at(-2)?.trim()).toBe(shown(value));
    },
  );
});

describe("a batch of the postgres engine", () => {
  const original = { name: "room.1", data: Buffer.from("hello"), isCopy: false };

  it("tells a copy from its original, so that a node with history delivers only one", () => {
    const messages = [original, { ...original, isCopy: true }, original];

    expect([...decodeBatch(encodeBatch(messages))]).toEqual(messages);
  });

  it("is refused wherever a message is cut off", () => {
    const batch = encodeBatch([original]);

    for (let length = 1; length < batch.length; length++)
      expect(() => [...decodeBatch(batch.subarray(0, length))]).toThrow(RangeError);
  });
});
