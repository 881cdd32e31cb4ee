import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, relative } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { connectChannels, replyFrame } from "../../support/clients/channel-client.js";
import { startFleet } from "../../support/fleet/fleet.js";
import { codeBlocks, pageFiles } from "../../support/manual/code-blocks.js";
import { root } from "../../support/package/installed-package.js";
import { fixture } from "../../support/program.js";

it("the recipe for a worker thread runs as TypeScript under simurgh up", async () => {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-recipe-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  for (const { path, text } of pageFiles(codeBlocks("docs/busy-handlers.md"))) {
    writeFileSync(join(folder, basename(path)), text);
  }

  const app = relative(fixture(""), join(folder, "server.ts"));
  const fleet = await startFleet(["--nodes", "1", "--balancer", "embedded"], app, undefined, {
    NODE_OPTIONS: "--import tsx",
  });
  onTestFinished(() => fleet.end());
  await fleet.up.line("ready ");

  const client = await connectChannels(fleet.port);
  await client.join("math");
  await client.send("1", "2", "math", "count", { limit: 100 });
  expect(await client.next(), fleet.up.stderr).toEqual(replyFrame("1", "2", "math", "ok", { primes: 25 }));
});
