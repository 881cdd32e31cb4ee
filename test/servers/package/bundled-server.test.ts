import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";
import { expect, onTestFinished, test } from "vitest";
import { DASHBOARD_PATH } from "../../../src/dashboard/dashboard.js";
import { ask, freePort } from "../../support/http.js";
import { fixture, startProgram } from "../../support/program.js";
import { until } from "../../support/wait.js";

/** Returns the path of the bundle. `emptyPackages` export nothing in it. */
async function bundle(entry: string, emptyPackages: readonly string[] = []): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-bundle-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));

  const empty = join(folder, "empty.cjs");
  writeFileSync(empty, "");

  const outfile = join(folder, "server.mjs");
  await build({
    entryPoints: [fixture(entry)],
    outfile,
    alias: Object.fromEntries(emptyPackages.map((name) => [name, empty])),
    banner: { js: 'const require = (await import("node:module")).createRequire(import.meta.url);' },
    bundle: true,
    platform: "node",
    format: "esm",
    tsconfigRaw: "{}",
  });
  return outfile;
}

test("server and client name the fix if their bundle has an empty bufferutil, as with Vite", async () => {
  const outfile = await bundle("own-client-app.mjs", ["bufferutil"]);
  const broken = startProgram(process.execPath, [outfile]);
  const mended = startProgram(process.execPath, [outfile], { WS_NO_BUFFER_UTIL: "1" });
  for (const { child } of [broken, mended]) onTestFinished(() => void child.kill("SIGKILL"));

  await until(() => /cannot connect.*WS_NO_BUFFER_UTIL/.test(broken.stderr), "the client explains");
  expect(broken.stderr).toMatch(/ERROR a bundler.*WS_NO_BUFFER_UTIL/);

  await mended.line("joined");
  expect(mended.stderr).not.toContain("a bundler");
});

test("a server that is bundled into one file has the dashboard", async () => {
  const outfile = await bundle("listen-app.mjs");

  const port = await freePort();
  const options = { host: "127.0.0.1", port, dashboardToken: "token-of-at-least-20-bytes" };
  const server = startProgram(process.execPath, [outfile], { TEST_LISTEN: JSON.stringify(options) });
  onTestFinished(() => void server.child.kill("SIGKILL"));
  await until(() => server.stderr.includes("listening"), "the server listens");

  expect(await ask(port, DASHBOARD_PATH)).toMatchObject({
    status: 200,
    body: expect.stringContaining("<script>"),
  });
});
