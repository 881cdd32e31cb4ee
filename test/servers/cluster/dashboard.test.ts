import { afterEach, expect, test } from "vitest";
import { type Fleet, startFleet } from "../../support/fleet/fleet.js";
import { ask } from "../../support/http.js";

let fleet: Fleet | undefined;
afterEach(() => fleet?.end());

test.each([
  ["is off without a token", "", false],
  ["uses the given token, and does not print it", "token-of-at-least-20-bytes", true],
])("the dashboard of a public fleet %s", async (_title, token, isOn) => {
  const args = ["--nodes", "1", "--balancer", "embedded", "--host", "0.0.0.0"];
  fleet = await startFleet(args, "room-app.mjs", undefined, { SIMURGH_DASHBOARD_TOKEN: token });
  await fleet.up.line("ready http://");
  expect(/^dashboard .*$/m.exec(fleet.up.stdout)?.[0]).toBe(
    token === "" ? undefined : `dashboard http://localhost:${fleet.port}/simurgh/dashboard`,
  );
  // The application answers requests that are not for the endpoint.
  const { body } = await ask(fleet.port, "/simurgh/dashboard");
  expect(body.includes("Simurgh dashboard")).toBe(isOn);
});
