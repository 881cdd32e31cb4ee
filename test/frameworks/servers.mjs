/** The checks of the projects `nest` and `workspace`, which run under the commands of the installed package. */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { createServer } from "node:net";
import { resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

const main = "node_modules/simurgh/dist/cli/main.js";
const guide = readFileSync(new URL("../../docs/guides/existing-app.md", import.meta.url), "utf8");

/** The files of the manual, compiled to CommonJS, on three nodes. */
export async function checkNest(/** @type {import("./toolchains.mjs").Project} */ { run }) {
  writeFileSync("src/realtime.ts", fileOfGuide("realtime.mts"));
  for (const path of ["src/realtime.service.ts", "src/main.ts"]) writeFileSync(path, fileOfGuide(path));
  await run("tsc");

  await onThreeNodes("dist/main.js", async ({ url, say, allHear }) => {
    await say("hello");
    await allHear("hello");

    const response = await fetch(`${url}/orders`, { method: "POST" });
    assert.equal(response.status, 201);
    await allHear("a new order");
  });
}

/** A server in TypeScript with shared code: on three nodes, and then edited under `simurgh dev`. */
export async function checkWorkspace() {
  await onThreeNodes("server/main.ts", async ({ say, allHear }) => {
    await say("");
    await allHear("Hello!");
  });

  await withCommand(["dev", "server/main.ts"], async (port) => {
    const answers = (/** @type {string} */ text) =>
      until(`the answer is ${text}`, async () => (await (await fetch(urlOf(port))).text()) === text);
    await answers("Hello!");

    edit("shared/rules.ts", "!", "?");
    await answers("Hello?");

    edit("packages/words/index.ts", "Hello", "Welcome");
    await answers("Welcome?");
  });
}

/** The code block that begins with the name of a file. */
function fileOfGuide(/** @type {string} */ name) {
  const start = guide.indexOf(`\n// ${name}\n`);
  assert.ok(start >= 0, `the guide has no file ${name}`);
  return guide.slice(start, guide.indexOf("```", start));
}

/**
 * @param {string} path
 * @param {string} before
 * @param {string} after
 */
export function edit(path, before, after) {
  writeFileSync(path, readFileSync(path, "utf8").replace(before, after));
}

/**
 * Runs an application with a client in `chat:lobby` on each of three nodes.
 *
 * @param {string} app
 * @param {(chat: { url: string, say(body: string): Promise<unknown>, allHear(body: string): Promise<void> }) => Promise<void>} check
 */
async function onThreeNodes(app, check) {
  const { connect } = createRequire(resolve("package.json"))("simurgh/client");

  await withCommand(["up", app, "--nodes", "3"], async (port, output) => {
    await until("the nodes are ready", () => /^ready /m.test(output()));

    const clients = [1, 2, 3].map(() => connect(`${urlOf(port)}/socket`));
    try {
      const chats = clients.map((client) => client.channel("chat:lobby"));
      const heard = chats.map(() => new Set());
      for (const [index, chat] of chats.entries()) {
        chat.on("said", (/** @type {{ body: string }} */ { body }) => heard[index]?.add(body));
        await chat.join();
      }
      await until("each node has a client", () => clientsOfNodes(port).join() === "1,1,1");

      await check({
        url: urlOf(port),
        say: (body) => chats[0].push("say", { body }),
        allHear: (body) => until(`all clients hear ${body}`, () => heard.every((bodies) => bodies.has(body))),
      });
    } finally {
      for (const client of clients) client.disconnect();
    }
  });
}

const clientsOfNodes = (/** @type {number} */ port) => nodesOf(port).map((node) => node.connections);

/** @returns {{ pid: number, ready: boolean, connections: number }[]} */
export function nodesOf(/** @type {number} */ port) {
  const json = execFileSync(process.execPath, [main, "nodes", "--json", "--port", String(port)]);
  return JSON.parse(String(json));
}

/**
 * Runs `simurgh …` on a free port during a check. A failure includes its output.
 *
 * @param {readonly string[]} args
 * @param {(port: number, output: () => string) => Promise<void>} check
 */
async function withCommand(args, check) {
  const port = await freePort();
  const child = spawn(process.execPath, [main, ...args, "--port", String(port)]);
  const exited = once(child, "exit");
  const stop = () => void child.kill("SIGTERM");
  // An interrupt ends this process without running `finally`.
  process.once("exit", stop);

  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (chunk) => {
      output += chunk;
    });

  try {
    await check(port, () => output);
  } catch (error) {
    throw new Error(`simurgh ${args.join(" ")}: ${error}\n${output}`);
  } finally {
    process.off("exit", stop);
    stop();
    await exited;
  }
}

const urlOf = (/** @type {number} */ port) => `http://127.0.0.1:${port}`;

export async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = Object(server.address());
  await once(server.close(), "close");
  return Number(port);
}

/**
 * @param {string} what
 * @param {() => boolean | Promise<boolean>} condition can throw while it is not true
 */
export async function until(what, condition) {
  const isTrue = async () => condition();
  for (const deadlineMs = Date.now() + 60_000; Date.now() < deadlineMs; await pause(100))
    if (await isTrue().catch(() => false)) return;

  throw new Error(`not within 60 s: ${what}`);
}
