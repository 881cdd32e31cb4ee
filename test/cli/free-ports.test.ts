import { expect, it } from "vitest";
import { freePorts } from "../../src/cli/support/ports.js";

it("a fleet never chooses a port that it has just chosen, although nothing listens on it yet", async () => {
  // By chance alone, about ten of these would be equal.
  const ports: number[] = [];
  while (ports.length < 700) ports.push(...(await freePorts(1)));

  expect(new Set(ports).size).toBe(ports.length);
});
