import { expect, onTestFinished, test } from "vitest";
import { startBrowser } from "../support/browser/browser.js";
import { startFleet } from "../support/fleet/fleet.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

test.skipIf(chromium.missing)("the example of a live feed shows all prices, and they change", async () => {
  const fleet = await startFleet(
    ["--nodes", "1", "--balancer", "embedded"],
    "../../examples/live-feed/dist/server.js",
  );
  onTestFinished(() => fleet.end());
  await fleet.up.line("ready ");
  const browser = await startBrowser(chromium.path);
  onTestFinished(() => browser.close());

  const { page } = await browser.open(`http://localhost:${fleet.port}/`);
  const rows = () => page.locator("tbody tr").allTextContents();
  await until(async () => (await rows()).length > 0, "the first prices");
  await until(
    async () => /changes a second/.test((await page.locator("caption").textContent()) ?? ""),
    "the rate",
  );

  const first = await rows();
  expect(first).toHaveLength(20);
  await until(async () => (await rows()).every((row, i) => row !== first[i]), "a change of every price");
});
