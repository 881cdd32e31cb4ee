import { describe, expect, it } from "vitest";
import { fixture, runSimurgh } from "../../support/program.js";

describe("simurgh schema", () => {
  it("prints only the schema to the standard output", async () => {
    const { code, stdout, stderr } = await runSimurgh(["schema", fixture("schema-app.mjs")]);
    expect(code).toBe(0);
    expect(Object.keys(JSON.parse(stdout).channels)).toEqual(["room:*"]);
    expect(stderr).toContain("application created");
    expect(stderr).toContain("room:* birthday");
  });

  it("fails if the application does not return an endpoint from createEndpoint", async () => {
    const { code, stdout, stderr } = await runSimurgh(["schema", fixture("stubborn-app.mjs")]);
    expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
    expect(stderr).toContain("must return the endpoint from createEndpoint");
  });
});
