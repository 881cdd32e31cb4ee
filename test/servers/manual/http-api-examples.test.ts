import { readFileSync } from "node:fs";
import { afterEach, describe, expect, test } from "vitest";
import { type MeasuredEndpoint, startMeasured } from "../../support/monitoring/metrics.js";
import { startProgram } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const page = readFileSync(new URL("../../../docs/http-api.md", import.meta.url), "utf8");
const key = "key-of-at-least-20-bytes";

/** The first example in a language that calls `/api/broadcast`. */
function exampleIn(language: string): string {
  const blocks = [...page.matchAll(/^```(\w+)\n(.*?)^```$/gms)];
  const found = blocks.find(([, name, code = ""]) => name === language && code.includes("/api/broadcast"));
  if (found?.[2] === undefined) throw new Error(`docs/http-api.md has no example in ${language}`);
  return found[2];
}

describe("the example in docs/http-api.md", () => {
  let node: MeasuredEndpoint | undefined;
  afterEach(() => node?.endpoint.stop());

  test.each([
    ["sh", "sh", "curl", "-c"],
    ["python", "python3", "python3", "-c"],
    ["php", "php", "php", "-r"],
  ] as const)("publishes a message with %s", async (language, program, needed, flag) => {
    if (requireServer(needed).missing) return;
    node = await startMeasured({ apiKeys: [key] });
    const { endpoint, healthPort } = node;
    const received: unknown[] = [];
    endpoint.subscribe("chat:lobby", ({ event, payload }) => void received.push([event, payload]));
    const code = exampleIn(language).replace("<?php", "").replace("4100", String(healthPort));
    const { ended } = startProgram(program, [flag, code], { SIMURGH_API_KEYS: key });
    expect((await ended).code).toBe(0);
    await until(() => received.length > 0, "the message is received");
    expect(received).toEqual([["news", { text: "Hello" }]]);
  });
});
