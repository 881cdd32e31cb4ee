import { describe, expect, test } from "vitest";
import { elasticCases, rowsOf, useFleets } from "../../support/fleet/elastic-cases.js";
import { ask } from "../../support/http.js";

describe("a fleet behind the embedded balancer", () => elasticCases("embedded"));

describe("a fleet of one node behind the embedded balancer", () => {
  const { start } = useFleets();

  test("kill -9: requests get 503 until the node is ready again", async () => {
    const { port } = await start(["--balancer", "embedded", "--nodes", "1"]);
    const [node] = await rowsOf(port);
    process.kill(node?.pid ?? Number.NaN, "SIGKILL");
    let status = 503;
    while (status === 503) status = (await ask(port, "/ready")).status;
    expect(status).toBe(200);
  });
});
