/**
 * `npm run test:frameworks`: installs the packed package with bundlers and frameworks, builds their pages, and uses them in Chromium.
 *
 * Arguments select toolchains of test/frameworks/toolchains.mjs, such as `vite5 parcel`. `--archive FILE` tries another archive of the
 * package, such as that of a release. The installations stay in the cache folder for the next run.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { cacheFolder } from "./lib/debian-program.mjs";
import { prepareFirst } from "./lib/prepare-first.mjs";
import { runOrThrow } from "./lib/run.mjs";
import { findChromium } from "./lib/servers.mjs";

prepareFirst();
const { chromium } = await import("playwright-core");
const { toolchains } = await import("../test/frameworks/toolchains.mjs");

const root = fileURLToPath(new URL("..", import.meta.url));
const projectsFolder = join(cacheFolder, "frameworks");

/** A development server compiles the page for its first request. */
const loadTimeoutMs = 120_000;
const stepTimeoutMs = 30_000;

process.env.NEXT_TELEMETRY_DISABLED = "1";
process.env.NUXT_TELEMETRY_DISABLED = "1";
process.env.NG_CLI_ANALYTICS = "false";

/** Packs the package. Returns the path of the archive. */
async function pack() {
  const output = await runOrThrow("npm", [
    "pack",
    root,
    "--ignore-scripts",
    "--silent",
    "--pack-destination",
    projectsFolder,
  ]);
  return join(projectsFolder, output.trim());
}

/**
 * Makes a fresh copy of the project the current folder, and installs its packages.
 *
 * @param {string} name
 * @param {readonly string[]} packages
 * @param {string} template a folder of test/frameworks
 */
async function createProject(name, packages, template) {
  const folder = join(projectsFolder, name);
  mkdirSync(folder, { recursive: true });
  process.chdir(folder);

  // npm would keep the earlier copy of our package, because its version is the same.
  const outdated = [...readdirSync(".").filter((file) => file !== "node_modules"), "node_modules/simurgh"];
  for (const path of outdated) rmSync(path, { recursive: true, force: true });

  writeFileSync("package.json", '{ "type": "module", "private": true }');
  cpSync(join(root, "test/frameworks", template), ".", { recursive: true });
  mkdirSync("out");
  await runOrThrow("npm", ["install", "--no-audit", "--no-fund", "--prefer-offline", ...packages]);
}

/** @type {import("../test/frameworks/toolchains.mjs").Project["run"]} */
async function run(command) {
  const [program = "", ...args] = command.split(" ");
  await runOrThrow(join("node_modules", ".bin", program), args);
}

/** @type {import("../test/frameworks/toolchains.mjs").Project["visit"]} */
async function visit(server, mode, check) {
  const child = spawn(process.execPath, `servers/${server}`.split(" "), {
    env: { ...process.env, NODE_ENV: mode },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const exited = once(child, "exit");
  const kill = () => void child.kill("SIGKILL");
  // An interrupt ends this process without running `finally`.
  process.once("exit", kill);

  const page = await browser.newPage();
  const problems = problemsOf(page);

  try {
    page.setDefaultTimeout(stepTimeoutMs);
    await page.goto(await addressOf(child), { timeout: loadTimeoutMs });
    await check(page);
    assert.equal(problems.length, 0, "the console has errors or warnings");
  } catch (error) {
    throw new Error([`${server} (${mode}): ${error}`, ...problems].join("\n"));
  } finally {
    await page.close();
    process.off("exit", kill);
    kill();
    await exited;
  }
}

/** @type {import("../test/frameworks/toolchains.mjs").Project["withTabs"]} */
async function withTabs(count, check) {
  const tabs = await Promise.all(Array.from({ length: count }, () => browser.newPage()));
  const problems = tabs.map(problemsOf);

  try {
    for (const tab of tabs) tab.setDefaultTimeout(stepTimeoutMs);
    await check(tabs);

    // Chromium logs each attempt to reconnect while a node restarts.
    const unexpected = problems
      .flat()
      .filter((text) => !/^WebSocket connection to '\S+\/socket\//.test(text));
    assert.equal(unexpected.length, 0, "the console has errors or warnings");
  } catch (error) {
    throw new Error([error, ...problems.flat()].join("\n"));
  } finally {
    for (const tab of tabs) await tab.close();
  }
}

/**
 * The address that a server prints when it is ready.
 *
 * @param {import("node:child_process").ChildProcess} child
 * @returns {Promise<string>}
 */
function addressOf(child) {
  return new Promise((resolve, reject) => {
    let output = "";
    const read = (/** @type {Buffer} */ chunk) => {
      output += chunk;
      const [, address] = /^ready (.*)\n/m.exec(output) ?? [];
      if (address !== undefined) resolve(address);
    };
    const fail = () => reject(new Error(`the server does not start:\n${output}`));

    child.stdout?.on("data", read);
    child.stderr?.on("data", read);
    child.on("close", fail);
    setTimeout(fail, loadTimeoutMs).unref();
  });
}

/** A list that collects the uncaught exceptions of a page, and the errors and warnings of its console. */
function problemsOf(/** @type {import("playwright-core").Page} */ page) {
  /** @type {string[]} */
  const problems = [];
  page.on("pageerror", (error) => problems.push(String(error)));
  page.on("console", (message) => {
    if (/^(error|warning)$/.test(message.type())) problems.push(message.text());
  });
  return problems;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { archive: { type: "string" } },
});
const unknown = positionals.filter((name) => !Object.hasOwn(toolchains, name));
if (unknown.length > 0) {
  console.error(`unknown toolchain ${unknown.join(", ")}: choose from ${Object.keys(toolchains).join(", ")}`);
  process.exit(2);
}

mkdirSync(projectsFolder, { recursive: true });
const archive = values.archive === undefined ? await pack() : resolve(values.archive);
const browser = await chromium.launch({
  executablePath: findChromium() ?? "chromium",
  args: ["--no-sandbox", "--disable-gpu"],
});

for (const [name, { packages, template = "project", test }] of Object.entries(toolchains)) {
  if (positionals.length > 0 && !positionals.includes(name)) continue;

  try {
    await createProject(name, [...packages, archive], template);
    await test({ run, visit, withTabs });
    console.log(`ok     ${name}`);
  } catch (error) {
    console.log(`FAILED ${name}: ${error instanceof Error ? error.message : error}`);
    process.exitCode = 1;
  }
}
await browser.close();
