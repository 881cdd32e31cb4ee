import { describe, expect, it } from "vitest";
import { stackOf } from "../../src/shared/errors.js";
import { ThrottledLogger } from "../../src/shared/throttled-logger.js";
import { MemoryLogger } from "../support/channels/node.js";

/** The lines without those of the stack. */
const shown = (thrown: unknown) => stackOf(thrown).replace(/\n {4}at .*/g, "");

describe("a thrown value in the log", () => {
  it.each([
    ["text", "text"],
    [undefined, "undefined"],
    [{ code: "PGRST116", message: "no rows" }, "{ code: 'PGRST116', message: 'no rows' }"],
    [{ config: { headers: { authorization: "secret" } } }, "{ config: [Object] }"],
    [new TypeError("failed", { cause: new Error("refused") }), "TypeError: failed\n[cause]: Error: refused"],
    [
      new AggregateError([new Error("a"), new Error("b")], "all"),
      "AggregateError: all\n[cause]: Error: a\n[cause]: Error: b",
    ],
  ])("says what was wrong: %j", (thrown, text) => {
    expect(shown(thrown)).toBe(text);
  });

  it("can be its own cause", () => {
    const error = new Error("again");
    error.cause = error;
    expect(shown(error).split("\n")).toHaveLength(4);
  });

  it("does not hide another one without a stack", () => {
    const logger = new MemoryLogger();
    const throttled = new ThrottledLogger(logger, { monotonic: () => 0 });
    for (const thrown of ["one", "two", "one"]) throttled.error("crashed", { error: stackOf(thrown) });
    expect(logger.lines.map(({ fields }) => fields?.error)).toEqual(["one", "two"]);
  });

  it("is not kept if it is long, because a client may have sent it", () => {
    const logger = new MemoryLogger();
    const throttled = new ThrottledLogger(logger, { monotonic: () => 0 });
    for (const letter of ["a", "b"]) throttled.error("crashed", { error: letter.repeat(1_000_000) });
    expect(logger.lines).toHaveLength(1);
  });
});
