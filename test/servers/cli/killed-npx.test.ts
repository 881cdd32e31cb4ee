import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { ask, freePort } from "../../support/http.js";
import { root } from "../../support/package/installed-package.js";
import { descendants, isRunning, main, startProgram } from "../../support/program.js";
import { releaseVariants } from "../../support/rounds.js";
import { until } from "../../support/wait.js";

it.each([["dev", "SIGTERM"], ...releaseVariants(["dev", "SIGKILL"]), ["up", "SIGKILL"]] as const)(
  "simurgh %s stops and frees its port when its npx gets %s",
  async (command, signal) => {
    const folder = mkdtempSync(join(tmpdir(), "simurgh-test-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const port = await freePort();
    // In the repository itself, npx would first install it into its cache, which is slow on a busy machine.
    mkdirSync(join(folder, "node_modules/.bin"), { recursive: true });
    symlinkSync(main, join(folder, "node_modules/.bin/simurgh"));
    const args = [
      "--no",
      "simurgh",
      command,
      join(root, "examples/chat/dist/server.js"),
      "--port",
      String(port),
    ];
    const npx = startProgram("npx", args, { SIMURGH_STORE_FOLDER: join(folder, "store") }, folder);
    await until(() => / listens at |^ready /m.test(npx.stdout), "the server listens", 30_000);

    const started = descendants(npx.pid);
    onTestFinished(() => {
      for (const pid of started.filter(isRunning)) process.kill(pid, "SIGKILL");
    });
    npx.child.kill(signal);

    await until(() => !started.some(isRunning), "all processes have exited", 30_000);
    await expect(ask(port)).rejects.toThrow("ECONNREFUSED");
  },
);

it.each([
  ["directly", '$BIN/simurgh dev "$APP" --port "$DEV_PORT" & read line'],
  ...releaseVariants(["from a file", "sh $BIN/start-simurgh.sh"]),
] as const)("simurgh dev outlives an npm script that started it in the background, %s", async (_, script) => {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-test-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const port = await freePort();
  symlinkSync(main, join(folder, "simurgh"));
  writeFileSync(join(folder, "start-simurgh.sh"), '$BIN/simurgh dev "$APP" --port "$DEV_PORT" & read line');
  const env = {
    ...process.env,
    SIMURGH_STORE_FOLDER: join(folder, "store"),
    BIN: folder,
    APP: join(root, "examples/chat/dist/server.js"),
    DEV_PORT: String(port),
  };
  // In the repository, npm would first read its whole tree of packages, which is slow on a busy machine.
  mkdirSync(join(folder, "node_modules"));
  const npm = spawn("npm", ["exec", "--call", script], {
    cwd: folder,
    env,
    stdio: ["pipe", "ignore", "inherit"],
  });
  await until(() => ask(port, "/health"), "the server listens", 30_000);

  const started = descendants(npm.pid ?? 0);
  onTestFinished(() => {
    for (const pid of started.filter(isRunning)) process.kill(pid, "SIGKILL");
  });
  npm.stdin.end("\n");
  await once(npm, "exit");

  await expect(
    until(async () => !(await ask(port, "/health").catch(() => false)), "it stops", 3_000),
  ).rejects.toThrow();
});
