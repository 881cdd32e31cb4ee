import { PassThrough } from "node:stream";
import { describe, expect, test } from "vitest";
import { table } from "../../src/cli/commands/fleet.js";
import { isOwnMessage } from "../../src/cli/fleet/messages.js";
import { readBounds } from "../../src/cli/options.js";
import { detailTables, listTable } from "../../src/cli/rooms/room-tables.js";
import { createBackoff } from "../../src/cli/support/backoff.js";
import { freePorts, tryBind } from "../../src/cli/support/ports.js";
import { lineWriter } from "../../src/system/output.js";
import { until } from "../support/wait.js";

describe("the delay before a restart", () => {
  test("doubles with each crash up to a maximum, and resets after a stable time", () => {
    const next = createBackoff(1_000);
    expect([10, 10, 10, 10, 10, 10].map(next)).toEqual([100, 200, 400, 800, 1_000, 1_000]);
    expect([10_000, 10].map(next)).toEqual([100, 200]);
  });
});

describe("output lines of a node", () => {
  test("are dropped and counted while the reader is too slow", async () => {
    const stream = new PassThrough();
    const write = lineWriter(stream);
    for (let at = 0; at < 3_000; at++) write("x".repeat(1_000));
    expect(stream.writableLength + stream.readableLength).toBeLessThan(1_200_000);
    let text = "";
    stream.on("data", (data) => {
      text += data;
    });
    await until(() => text.endsWith("could not be written)\n"), "the number of dropped lines is written");
    const [, dropped] = /^\((\d+) lines dropped: /m.exec(text) ?? [];
    expect(text.split("\n").filter((line) => line.startsWith("x"))).toHaveLength(3_000 - Number(dropped));
  });

  test("are discarded when the reader has closed the pipe", async () => {
    const stream = new PassThrough();
    const write = lineWriter(stream);
    stream.destroy(new Error("closed"));
    await new Promise((resolve) => stream.on("close", resolve));
    expect(() => write("a line")).not.toThrow();
    expect(stream.writableLength).toBe(0);
  });
});

describe("free ports", () => {
  test("are different, and below the ephemeral range", async () => {
    const ports = await freePorts(20);
    expect(new Set(ports).size).toBe(20);
    for (const port of ports) {
      expect(port).toBeLessThan(32_768);
      expect(await tryBind({ host: "127.0.0.1", port })).toBe(undefined);
    }
  });

  test("cannot be bound to an address of another host", async () => {
    const [port = 0] = await freePorts(1);
    expect(await tryBind({ host: "192.0.2.1", port })).toBe("EADDRNOTAVAIL");
  });
});

describe("a message between simurgh up and a node", () => {
  test("is distinguished from messages of the application", () => {
    const others = [undefined, null, "simurgh:stop", 1, {}, { type: "ready" }, { type: 1 }];
    expect(others.filter((value) => isOwnMessage(value))).toEqual([]);
    expect(isOwnMessage({ type: "simurgh:stop" })).toBe(true);
  });
});

describe("the command line", () => {
  test("escapes the control characters of a line that simurgh up passes on, except for colours", () => {
    const stream = new PassThrough({ encoding: "utf8" });
    lineWriter(stream)("n1 | \x1b[2J\x9b\r\tsecond\n\x1b[32mgreen\x1b[0m");

    expect(stream.read()).toBe("n1 | \\u001b[2J\\u009b\\u000d\tsecond\n\x1b[32mgreen\x1b[0m\n");
  });

  test("aligns the columns of a table", () => {
    expect(
      table([
        ["A", "LONG"],
        ["wide cell", "1"],
        ["x", ""],
      ]),
    ).toBe("A          LONG\nwide cell  1\nx\n");
  });

  test("parses MIN..MAX as a minimum and a maximum number of nodes", () => {
    for (const text of ["2..6", "2-6", " 2 ... 6 "])
      expect(readBounds(text)).toEqual({ minNodes: 2, maxNodes: 6 });
    for (const text of ["", "2", "2,6", "6..2", "0..2", "1..65", "a..b"]) {
      expect(() => readBounds(text)).toThrow("MIN..MAX");
    }
  });
});

describe("a table of rooms", () => {
  const room = {
    topic: "room:1",
    hasEnded: false,
    bytes: 2,
    stateVersion: 1,
    revision: 1,
    changedAtMs: 0,
    givenUp: 0,
  };

  test("escapes each control character of a topic", () => {
    expect(listTable([{ ...room, topic: "room:\x1b[2J\n\x9b" }])).toContain("room:\\u001b[2J\\u000a\\u009b");
  });

  test("shows a timer that is due later than any date", () => {
    const timer = {
      name: "ring",
      key: "",
      status: "waiting",
      atMs: Number.MAX_SAFE_INTEGER,
      attempts: 0,
      lastError: null,
    } as const;

    expect(detailTables({ ...room, state: {}, members: [], jobs: [timer] })).toMatch(/ring .* never/);
  });

  test("marks a room that has ended", () => {
    expect(listTable([room])).not.toContain("(ended)");
    expect(listTable([{ ...room, hasEnded: true }])).toContain("room:1 (ended)");
  });
});
