import { describe, expect, it } from "vitest";
import { negotiateVsn } from "../../../src/channels/protocol/vsn.js";

describe("the protocol version", () => {
  it.each([
    [undefined, "1.0.0"],
    ["1.0.0", "1.0.0"],
    ["1.0.7", "1.0.0"],
    ["2.0.0", "2.0.0"],
    ["2.0.1", "2.0.0"],
    ["2.0.123456789", "2.0.0"],
    ["2.0.0+build", "2.0.0"],
    ["2.0.1+build.7-a.001", "2.0.0"],
    ["1.0.0+build", "1.0.0"],
    ["2.0.0 build", "2.0.0"],
  ] as const)("for vsn %j is %s", (vsn, expected) => {
    expect(negotiateVsn(vsn)).toBe(expected);
  });

  it.each([
    "",
    "2",
    "2.0",
    "2.1.0",
    "1.1.0",
    "3.0.0",
    "0.0.0",
    "2.0.0-rc",
    "2.0.0-rc+build",
    "2.1.0+build",
    "2.0.0+",
    "2.0.0+a..b",
    "2.0.0+a+b",
    "02.0.0",
    "2.0.00",
    " 2.0.0",
    "2.0.0\n",
    "v2.0.0",
    "2.0.1234567890",
  ])("is refused for vsn %j", (vsn) => {
    expect(negotiateVsn(vsn)).toBeUndefined();
  });

  it.each([[["2.0.0"]], [{ a: "2.0.0" }], [null], [2]])("is refused if vsn is not a string: %j", (vsn) => {
    expect(negotiateVsn(vsn)).toBeUndefined();
  });
});
