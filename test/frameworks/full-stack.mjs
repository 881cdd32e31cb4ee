/** Follows the guide "SvelteKit and Nuxt" in an existing application. The files and commands come from its code blocks. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { edit, freePort, nodesOf, until } from "./servers.mjs";

/**
 * @typedef {import("playwright-core").Page} Page
 * @typedef {import("./toolchains.mjs").Project} Project
 */

const guide = readFileSync(new URL("../../docs/guides/sveltekit-nuxt.md", import.meta.url), "utf8");

/** The line of the application's config that the guide's settings replace. */
const settingsMarker = "// The settings of the guide";

/**
 * @param {Project} project
 * @param {"SvelteKit" | "Nuxt"} framework the title of its code blocks
 * @param {string} devCommand starts the framework's development server
 */
export async function checkGuide({ withTabs }, framework, devCommand) {
  const port = await freePort();
  const { simurghDev, build, simurghUp } = applyGuide(framework, port);

  const devPort = await freePort();
  const devUrl = `http://127.0.0.1:${devPort}`;
  await whileRunning(`${simurghDev} --port ${port}`, () =>
    whileRunning(`${devCommand} --host 127.0.0.1 --port ${devPort}`, async () => {
      await untilServed(`http://127.0.0.1:${port}/ready`);
      await untilServed(devUrl);
      await withTabs(2, (tabs) => checkDevelopment(tabs, devUrl));
    }),
  );

  await whileRunning(build, ({ exitCode }) => until("the build ends", () => exitCode() !== null));

  const url = `http://localhost:${port}`;
  await whileRunning(`${simurghUp} --port ${port}`, async ({ output, exitCode }) => {
    await until("the nodes are ready", () => /^ready /m.test(output()) || exitCode() !== null);
    if (framework === "SvelteKit") await checkFormAction(url);
    await withTabs(2, (tabs) => checkProduction(tabs, url, port));
  });
}

/**
 * Writes the guide's files for a framework, and returns its commands.
 *
 * @param {string} framework
 * @param {number} port replaces 4000
 */
function applyGuide(framework, port) {
  const blocks = guide
    .replaceAll("4000", String(port))
    .matchAll(/^```(\w+).*?(?:\[(\w+)\])?\n([\s\S]*?)^```$/gm);
  const commands = [];

  for (const [, language, title = framework, text = ""] of blocks) {
    if (title !== framework) continue;
    if (language === "sh") {
      commands.push(...text.trim().split("\n"));
      continue;
    }

    const [, path] = /^(?:\/\/|<!--) (\S+)/.exec(text) ?? [];
    assert.ok(path, `a code block has no file name:\n${text}`);
    mkdirSync(dirname(path), { recursive: true });
    if (path.endsWith(".config.ts")) edit(path, settingsMarker, text);
    else writeFileSync(path, text);
  }

  assert.equal(commands.length, 3, "the guide's commands");
  const [simurghDev = "", build = "", simurghUp = ""] = commands;
  return { simurghDev, build, simurghUp };
}

/**
 * The tabs share the room, even after an edit restarts Simurgh behind the proxy.
 *
 * @param {Page[]} tabs
 * @param {string} url
 */
async function checkDevelopment(tabs, url) {
  await open(tabs, url, 0);
  await likeInEach(tabs, 0);

  const reconnects = tabs.map(nextConnection);
  edit("realtime/socket.ts", "+= 1", "+= 10");
  await Promise.all(reconnects);

  await tabs[0]?.getByRole("button", { name: "Likes" }).click();
  await allShow(tabs, 12);
  edit("realtime/socket.ts", "+= 10", "+= 1");
}

/**
 * The tabs share the room, whose state survives the loss of either node.
 *
 * @param {Page[]} tabs
 * @param {string} url
 * @param {number} port
 */
async function checkProduction(tabs, url, port) {
  // The state from development is still in the store.
  let likes = 12;
  await open(tabs, url, likes);
  likes = await likeInEach(tabs, likes);

  assert.equal(nodesOf(port).length, 2);
  for (const { pid } of nodesOf(port)) {
    process.kill(pid, "SIGKILL");
    await until("the node is replaced", () => nodesOf(port).every((node) => node.pid !== pid && node.ready));
    likes = await likeInEach(tabs, likes);
  }
}

/** Without `ORIGIN`, SvelteKit answers 403. */
async function checkFormAction(/** @type {string} */ url) {
  const request = { method: "POST", headers: { origin: url }, body: new URLSearchParams() };
  assert.equal((await fetch(`${url}/form`, request)).status, 200);
}

/**
 * Opens the server-rendered page in each tab, which must join over a WebSocket rather than long poll.
 *
 * @param {Page[]} tabs
 * @param {string} url
 * @param {number} likes
 */
async function open(tabs, url, likes) {
  const rendered = await (await fetch(url)).text();
  assert.match(rendered, /<button disabled[^>]*>\s*Likes: …/);

  for (const tab of tabs) await Promise.all([nextConnection(tab), tab.goto(url)]);
  await allShow(tabs, likes);
}

/** Waits until a new WebSocket of the client receives its first message. */
async function nextConnection(/** @type {Page} */ tab) {
  let isConnected = false;
  tab.on("websocket", (socket) => {
    if (!socket.url().includes("/socket/")) return;
    socket.once("framereceived", () => {
      isConnected = true;
    });
  });
  await until("the tab connects over a WebSocket", () => isConnected);
}

/**
 * Returns the new number of likes.
 *
 * @param {Page[]} tabs
 * @param {number} likes
 */
async function likeInEach(tabs, likes) {
  for (const [index, tab] of tabs.entries()) {
    await tab.getByRole("button", { name: "Likes" }).click();
    await allShow(tabs, likes + index + 1);
  }
  return likes + tabs.length;
}

/**
 * @param {Page[]} tabs
 * @param {number} likes
 */
async function allShow(tabs, likes) {
  for (const tab of tabs) await tab.getByRole("button", { name: `Likes: ${likes}`, exact: true }).waitFor();
}

function untilServed(/** @type {string} */ url) {
  return until(`${url} answers`, async () => (await fetch(url, { signal: AbortSignal.timeout(30_000) })).ok);
}

/**
 * Runs a shell command during a check, and then stops all its processes. A failure includes its output.
 *
 * @param {string} command
 * @param {(program: { output(): string, exitCode(): number | null }) => Promise<void>} check
 */
async function whileRunning(command, check) {
  const child = spawn(command, { shell: true, detached: true, stdio: ["ignore", "pipe", "pipe"] });
  const closed = once(child, "close");
  const stop = () => {
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, "SIGTERM");
  };
  // An interrupt ends this process without running `finally`.
  process.once("exit", stop);

  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (chunk) => {
      output += chunk;
    });

  try {
    await check({ output: () => output, exitCode: () => child.exitCode });
    assert.ok(!child.exitCode, `the exit code is ${child.exitCode}`);
  } catch (error) {
    throw new Error(`${command}: ${error}\n${output}`);
  } finally {
    process.off("exit", stop);
    stop();
    await closed;
  }
}
