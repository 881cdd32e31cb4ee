import { expect, it } from "vitest";
import { counters, latencies } from "../../load/src/report/metrics.js";
import { readText } from "../tidy/repository.js";

it("load/README.md lists every latency and counter, and no other", () => {
  const rows = [...readText("load/README.md").matchAll(/^\| `([^`]+)` +\|/gm)];
  const documented = rows.map(([, name]) => name);
  expect(documented.toSorted()).toEqual(Object.keys({ ...latencies, ...counters }).toSorted());
});
