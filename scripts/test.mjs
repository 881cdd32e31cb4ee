/**
 * `npm test`: installs the tools, builds the demo, lints, and runs the main cases of the tests that need only Node.
 * - `--all`: installs and builds everything, checks all types, audits, and adds the slow tests and those that need other programs.
 *   This is `npm run test:all`.
 * - `--added`: with `--all`, leaves out what `SIMURGH_SLOW=1 npm test` has done.
 * - Other arguments: installs what is missing, and runs only `vitest run ARGUMENTS`. `rooms` stands for `test/rooms/`.
 *
 * The last line of the output has the totals.
 */
import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { auditPackages } from "./lib/audit.mjs";
import { isInstalled } from "./lib/freshness.mjs";
import { installBun, installFromConda, installServers, newHaproxy } from "./lib/install-servers.mjs";
import { addedLayers, basicLayers, foldersOf, layers } from "./lib/layers.mjs";
import { run, scriptOf } from "./lib/run.mjs";
import { readReport } from "./lib/vitest-report.mjs";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));

const given = process.argv.slice(2);
const isAll = given.includes("--all");
const isOnlyAdded = isAll && given.includes("--added");
const selection = given.filter((word) => word !== "--all" && word !== "--added");

/** A selection may name any test. */
const needsOnlyTools = !isAll && selection.length === 0;

const scratch = mkdtempSync(join(tmpdir(), "simurgh-test-"));
process.on("exit", () => rmSync(scratch, { recursive: true, force: true }));
const skipNotes = join(scratch, "skips");

// The output of commands goes to a pipe, so they cannot detect the terminal.
const color = process.stdout.isTTY ? { FORCE_COLOR: "1" } : { NO_COLOR: "1" };
/** @type {NodeJS.ProcessEnv} */
const env = { ...process.env, ...color, SIMURGH_SKIP_NOTES: skipNotes };
if (isAll) env.SIMURGH_SLOW = "1";
const totals = { passed: 0, failed: 0, skipped: 0 };
/** @type {string[]} a command for each failure */
const repeats = [];
/** Ends a run of Vitest that hangs. With all variants, `servers` needs about half an hour on two slow cores. */
const vitestLimitMs = 60 * 60_000;
/** How often a running stage prints its progress. */
const progressMs = 10_000;

const readIfExists = (/** @type {string} */ path) => (existsSync(path) ? readFileSync(path, "utf8") : "");
const progressFileOf = (/** @type {string} */ name) => join(scratch, `${name}.progress`);
const isInProcess = (/** @type {import("./lib/layers.mjs").Layer} */ { workers }) => workers === undefined;
const secondsOf = (/** @type {number} */ ms) => `${(ms / 1000).toFixed(1)} s`.padStart(8);

/**
 * Runs one stage, and prints its progress, result, duration and output. Returns whether it succeeded.
 *
 * @param {string} name
 * @param {() => Promise<{ failed: number, note?: string, output: string }>} work
 */
async function stage(name, work) {
  const startMs = performance.now();
  const print = (/** @type {string} */ status, /** @type {string} */ note) =>
    console.log(`${name.padEnd(10)} ${status.padEnd(6)} ${secondsOf(performance.now() - startMs)}  ${note}`);

  const timer = setInterval(() => print("…", readIfExists(progressFileOf(name))), progressMs);
  const { failed, note = "", output } = await work().finally(() => clearInterval(timer));
  totals.failed += failed;

  print(failed === 0 ? "ok" : "FAILED", note);
  if (output !== "") console.log(`${output.trimEnd()}\n`);
  return failed === 0;
}

/**
 * @param {string} name
 * @param {string} command
 * @param {readonly string[]} args
 * @param {NodeJS.ProcessEnv} [variables]
 */
function commandStage(name, command, args, variables = {}) {
  return stage(name, async () => {
    const { code, output } = await run(command, args, { env: { ...env, ...variables } });
    if (code === 0) return { failed: 0, output: "" };

    repeats.push(`${command} ${args.join(" ")}`);
    return { failed: 1, output };
  });
}

function packagesStage() {
  const [purpose, flag] = needsOnlyTools ? ["tools", "--tools"] : ["all", "--packages-only"];
  if (!isInstalled(purpose)) console.log("installing packages into node_modules");

  // Only `test:all` may change something outside the clone and the temporary folder.
  const cache = isAll ? {} : { npm_config_cache: join(scratch, "npm") };
  return commandStage("packages", process.execPath, ["scripts/prepare.mjs", flag], cache);
}

/** Without `CI=true`, a missing program is no failure: its tests are skipped. */
function programsStage() {
  return stage("programs", async () => {
    const servers = await installServers();
    const missing = [...servers.missing];
    const advice = [servers.advice];

    const haproxy = await newHaproxy();
    if ("path" in haproxy) env.PATH = `${dirname(haproxy.path)}${delimiter}${env.PATH}`;
    else {
      missing.push("haproxy 3.0");
      advice.push(haproxy.reason);
    }

    const whyNoBun = await installBun();
    if (whyNoBun !== undefined) {
      missing.push("bun");
      advice.push(whyNoBun);
    }

    for (const name of /** @type {const} */ (["traefik", "docker-compose"])) {
      const program = await installFromConda(name);
      if (program !== undefined && "path" in program) env.PATH = `${env.PATH}${delimiter}${program.path}`;
      else if (program !== undefined) {
        missing.push(name);
        advice.push(program.reason);
      }
    }

    if (missing.length === 0) return { failed: 0, note: "all installed", output: "" };
    const failed = process.env.CI === "true" ? missing.length : 0;
    return { failed, note: `missing: ${missing.join(", ")}`, output: advice.join("\n") };
  });
}

/** Fails if there is an advisory about a production dependency. */
function auditStage() {
  return stage("audit", async () => {
    const { ok, output, skipped } = await auditPackages(env);
    if (skipped === undefined) return { failed: ok ? 0 : 1, output };

    appendFileSync(skipNotes, `audit: the registry does not support it: ${skipped}\n`);
    return { failed: 0, note: "skipped", output };
  });
}

/** @param {typeof totals} counts */
function describeCounts({ passed, failed, skipped }) {
  return `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`;
}

/**
 * Runs Vitest. It prints the slowest files, the measurements of the tests, and for each failure its reason and the command that repeats it.
 *
 * @param {string} name
 * @param {readonly string[]} args
 */
function vitestStage(name, args, { echo = false } = {}) {
  return stage(name, async () => {
    const results = join(scratch, `${name}.json`);
    const measurements = join(scratch, `${name}.report`);
    const slowest = join(scratch, `${name}.slowest`);
    const reporters = [
      `--reporter=${echo ? "default" : "minimal"}`,
      "--reporter=./scripts/lib/progress-reporter.mjs",
      "--reporter=json",
      `--outputFile.json=${results}`,
    ];
    const { code, output } = await run(
      process.execPath,
      [scriptOf("vitest", "vitest"), "run", ...reporters, ...args],
      {
        env: {
          ...env,
          SIMURGH_PROGRESS: progressFileOf(name),
          SIMURGH_SLOWEST: slowest,
          ...(!echo && { SIMURGH_REPORT: measurements }),
        },
        limitMs: vitestLimitMs,
        echo,
      },
    );

    const report = readReport(results, env);
    totals.passed += report.passed;
    totals.skipped += report.skipped;

    // An error outside of all tests, or a crash of Vitest, belongs to no file.
    const isOutsideTests = code !== 0 && report.failed === 0;
    const failed = isOutsideTests ? 1 : report.failed;
    repeats.push(...(isOutsideTests ? [`npx vitest run ${args.join(" ")}`] : report.repeats));

    const reasons = failed > 0 && !echo ? output : "";
    return {
      failed,
      note: describeCounts({ ...report, failed }),
      output: readIfExists(slowest) + readIfExists(measurements) + reasons,
    };
  });
}

/**
 * Tests with real processes check promises about time, so none runs beside those in one process, which keep all cores busy.
 *
 * @param {readonly import("./lib/layers.mjs").Layer[]} chosen
 */
async function runLayers(chosen) {
  const inProcess = chosen.filter(isInProcess);
  if (inProcess.length > 0)
    await vitestStage(
      "in-process",
      inProcess.map(({ name }) => `--project=${name}`),
    );

  for (const { name, workers } of chosen) {
    if (workers !== undefined) await vitestStage(name, [`--project=${name}`]);
  }
}

function buildStage() {
  const scope = needsOnlyTools ? "--demo" : "--all";
  return commandStage("build", process.execPath, ["scripts/prepare.mjs", "--build-only", scope]);
}

function lintStage() {
  // Biome would create a folder in the cache of the user.
  return commandStage("lint", process.execPath, [scriptOf("@biomejs/biome", "biome"), "check", "."], {
    XDG_CACHE_HOME: scratch,
  });
}

/** The build has checked what it has built. Many tests import packages that only `test:all` installs. */
function typesStage() {
  return commandStage("types", process.execPath, [
    scriptOf("typescript", "tsc"),
    "-p",
    isAll ? "test" : "test/types",
  ]);
}

async function runBasic() {
  // The demo's nodes mostly wait, and its test has no promise about time, so the other checks can run meanwhile.
  await Promise.all([
    lintStage(),
    typesStage(),
    runLayers(basicLayers.filter((layer) => !isInProcess(layer))),
  ]);
  await runLayers(basicLayers.filter(isInProcess));
}

async function runAll() {
  const chosen = isOnlyAdded ? addedLayers : layers;

  // Installing programs mostly waits for the network, and the in-process tests don't need those programs.
  async function checkSources() {
    if (!isOnlyAdded) await lintStage();
    await typesStage();
    await runLayers(chosen.filter(isInProcess));
  }
  await Promise.all([programsStage(), auditStage(), checkSources()]);

  await runLayers(chosen.filter((layer) => !isInProcess(layer)));
}

/** @param {readonly string[]} given arguments for Vitest */
async function runSelection(given) {
  const args = given.map((word, index) => {
    const mayBeValue = given[index - 1]?.startsWith("-") ?? false;
    return !mayBeValue && foldersOf(layers).includes(word) ? `test/${word}/` : word;
  });

  if (isAll) await programsStage();
  await vitestStage("tests", args, { echo: true });
}

async function runStages() {
  if (isAll && process.platform === "win32") {
    console.log("npm run test:all needs Linux: run it in WSL");
    totals.failed++;
    return;
  }

  if (!(await packagesStage())) return;
  if (selection.length > 0) return runSelection(selection);

  if (!(await buildStage())) return;
  await (isAll ? runAll() : runBasic());
}

/** The time of all cores of the machine, since it was started. */
function readCoreTimes() {
  const times = { idleMs: 0, allMs: 0 };
  for (const { idle, user, nice, sys, irq } of cpus().map((core) => core.times)) {
    times.idleMs += idle;
    times.allMs += idle + user + nice + sys + irq;
  }
  return times;
}

const before = readCoreTimes();
await runStages();

const after = readCoreTimes();
const busyShare = 1 - (after.idleMs - before.idleMs) / (after.allMs - before.allMs);
const skipReasons = new Set(readIfExists(skipNotes).split("\n").filter(Boolean));
for (const reason of skipReasons) console.log(`skipped: ${reason}`);
for (const command of repeats) console.log(`repeat: ${command}`);
console.log(
  `${"total".padEnd(17)} ${secondsOf(performance.now())}  cores busy: ${Math.round(100 * busyShare)} %`,
);
console.log(describeCounts(totals));
process.exitCode = totals.failed > 0 ? 1 : 0;
