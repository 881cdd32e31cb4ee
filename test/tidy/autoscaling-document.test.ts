import { describe, expect, it } from "vitest";
import { policyDefaults } from "../../src/cluster/autoscale/policy.js";
import { readText } from "./repository.js";

/** All numbers of an object, by path. */
function leaves(value: object, path = ""): [string, number][] {
  return Object.entries(value).flatMap(([name, one]): [string, number][] =>
    typeof one === "number" ? [[`${path}${name}`, one]] : leaves(one, `${path}${name}.`),
  );
}

const page = readText("docs/autoscaling.md");

describe("docs/autoscaling.md", () => {
  it("lists every field of the policy with its default, and no other", () => {
    const [, after = ""] = page.split("\n## The policy\n");
    const rows = [...(after.split("\n## ")[0] ?? "").matchAll(/^\| `([^`]+)` +\| (\S+) +\|/gm)];
    const listed = rows.map(([, name = "", value]) => [name, Number(value)]);
    expect(Object.fromEntries(listed)).toEqual(Object.fromEntries(leaves(policyDefaults)));
  });
});
