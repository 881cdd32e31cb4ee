import { expect, it } from "vitest";
import { resolveSettings } from "../../src/presence/settings.js";
import { readText } from "./repository.js";

it("docs/reference/presence.md lists the numeric options of a presence with their defaults", () => {
  const [, after = ""] = readText("docs/reference/presence.md").split("\n## Options\n");
  const rows = (after.split("\n## ")[0] ?? "").matchAll(/^\| `(\w+)` *\| (\d+) +\|/gm);
  const documented = Object.fromEntries([...rows].map(([, name, value]) => [name, Number(value)]));
  const { tracker, metaBytesMax, presencesPerChannelMax } = resolveSettings({});
  const { downPeriodMs, leaveDelayMs } = tracker;
  expect(documented).toEqual({ downPeriodMs, leaveDelayMs, metaBytesMax, presencesPerChannelMax });
});
