import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createElement } from "react";
import { memoryStore } from "simurgh";
import { connect } from "simurgh/client";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { openReactPage } from "../../support/browser/react-page.js";
import { commandLine, commandsIn } from "../../support/fleet/command-line.js";
import { ask, freePort } from "../../support/http.js";
import { compilerFaults, importsOf, isAvailable } from "../../support/manual/code-blocks.js";
import { allMetrics } from "../../support/monitoring/metric-list.js";
import { startMeasured } from "../../support/monitoring/metrics.js";
import { root, runIn } from "../../support/package/installed-package.js";
import { createDatabase } from "../../support/postgres/postgres.js";
import { runLoad, simurgh, startProgram } from "../../support/program.js";
import { releasedFolder, releasedPrograms, writeFiles } from "../../support/releases/released-files.js";
import { lastRelease as release } from "../../support/releases/releases.js";
import { upgraded, upgradeSteps } from "../../support/releases/upgrade-steps.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

/** Has the programs of the last release, in a place from which they find the packages of this repository. */
const folder = join(root, ".simurgh/released");

const programs = upgraded(releasedPrograms(release));

rmSync(folder, { recursive: true, force: true });
writeFiles(join(folder, release), programs);
copyFileSync(join(releasedFolder, "tsconfig.json"), join(folder, "tsconfig.json"));

/** The page of the manual with a server and a client for Node. */
const readmePage = "manual/readme";

/** It needs a database to start. */
const teamChat = "examples/team-chat";

/** Pages are compiled together with servers here, so they see the timers of Node instead of those of a browser. */
const isTimerOfPage = (fault: string) =>
  /\/web\/.*Type 'Timeout' is not assignable to type 'number'/.test(fault);

beforeAll(async () => {
  const { stdout } = await runIn(folder, join(root, "node_modules/.bin/tsc"), ["--pretty", "false"]);
  const faults = compilerFaults(stdout).filter((fault) => !isTimerOfPage(fault));
  expect(faults, faults.join("\n")).toEqual([]);
});
afterAll(() => rmSync(folder, { recursive: true }));

it.each(upgradeSteps)("the changelog has a step for $name", ({ name }) => {
  const [sinceRelease] = readFileSync(join(root, "CHANGELOG.md"), "utf8").split(`## [${release}]`);

  expect(sinceRelease).toContain(`\`${name}\``);
});

describe("the programs of the last release", () => {
  const built = join(folder, "dist", release);
  let scripts: string[] = [];

  beforeAll(async () => {
    const readmePort = await freePort();
    scripts = readdirSync(built, { recursive: true, encoding: "utf8" }).filter((path) =>
      /\.m?js$/.test(path),
    );
    for (const path of scripts) {
      const port = path.startsWith(readmePage) ? readmePort : 0;
      const text = readFileSync(join(built, path), "utf8");
      writeFileSync(join(built, path), text.replaceAll(/\b4[01]00\b/g, String(port)));
    }
  });

  /** Runs modules in one process. */
  async function run(modules: readonly string[], end: string) {
    const secret = "a secret of enough bytes for all of them";
    const env = {
      SIMURGH_SECRET: secret,
      SUPABASE_JWT_SECRET: secret,
      SECRET_KEY_BASE: secret,
      SIMURGH_API_KEYS: "a-key-of-20-characters",
      API_KEY: "a-key-of-20-characters",
      // A program with an outbox would otherwise connect to the PostgreSQL of this machine.
      DATABASE_URL: `postgresql://127.0.0.1:${await freePort()}/none`,
    };
    const code = `for (const path of ${JSON.stringify(modules)})
      await import("./" + path).catch((error) => console.log("failed: " + path + ": " + error));
      ${end}`;
    const flags = ["--input-type=module", "-e", code];
    const program = startProgram(process.execPath, flags, env, built, "");
    const { code: status } = await program.ended;
    const failed = program.stdout.match(/^failed: .*/gm) ?? [];
    expect({ status, failed }, program.stderr).toEqual({ status: 0, failed: [] });
    return program.stdout;
  }

  it("start without an error", async () => {
    const servers = scripts.filter((path) => {
      const text = readFileSync(join(built, path), "utf8");
      const names = importsOf({ page: "", path, text });
      if (path.startsWith(teamChat)) return false;

      const areAvailable = names.every((name) => name.startsWith("simurgh") || isAvailable(name));
      // Clients need a browser or their server, and certificates in /etc do not exist here.
      return areAvailable && names.includes("simurgh") && !/[/-](client|react|testing)"|`\/etc\//.test(text);
    });
    expect(servers.length).toBeGreaterThan(30);
    await run(servers, "process.exit();");
  });

  /** Runs the server and the client of a page until a line begins with `last`. Resolves with their output. */
  async function runPage(page: string, last: string): Promise<string> {
    const modules = ["server.mjs", "client.mjs"].map((file) => `await import("./${file}");`);
    const flags = ["--input-type=module", "-e", modules.join("")];
    const program = startProgram(process.execPath, flags, {}, join(built, page));
    onTestFinished(async () => {
      program.child.kill();
      await program.ended;
    });

    await program.line(last);
    return program.stdout;
  }

  it("run with simurgh node", async () => {
    const chat = join(built, "examples/chat");
    mkdirSync(join(chat, "dist/web"), { recursive: true });
    writeFileSync(join(chat, "dist/web/index.html"), "");
    const program = simurgh(["node", join(chat, "src/server.js"), "--port", "0"]);
    await program.line("n1@127.0.0.1 listens");
    program.child.kill();
    expect(await program.ended).toMatchObject({ code: 0 });
  });

  it.skipIf(requireServer("pg_ctlcluster").missing)("start the team chat on PostgreSQL", async () => {
    const { url, end } = await createDatabase();
    onTestFinished(end);
    const schema = `${teamChat}/src/server/schema.sql`;
    copyFileSync(join(folder, release, schema), join(built, schema));

    const server = join(built, teamChat, "src/setup/server.js");
    const program = simurgh(["node", server, "--port", "0"], { DATABASE_URL: url });
    await program.line("n1@127.0.0.1 listens");
    program.child.kill();
    expect(await program.ended).toMatchObject({ code: 0 });
  });

  it("play the room of the README", async () => {
    expect(await runPage(readmePage, "0 1")).toMatch(/^0 0$.*^0 1$/ms);
  });

  it("call a room from the server", async () => {
    expect(await run(["manual/room-database/server.js"], "process.exit();")).toContain("{ isOpen: false }");
  });

  it("take bids in the example of an auction", async () => {
    const program = simurgh(["node", join(built, "examples/auction/src/server.js"), "--port", "0"]);
    const [, port] = /:(\d+)/.exec(await program.line("n1@127.0.0.1 listens")) ?? [];
    const client = connect(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
    onTestFinished(async () => {
      client.disconnect();
      program.child.kill();
      await program.ended;
    });

    const vase = client.channel("auction:vase");
    await vase.join({ name: "Ada" });
    expect(await vase.push("bid", { amount: 50 })).toEqual({ amount: 50 });
    await expect(vase.push("bid", { amount: 40 })).rejects.toMatchObject({ reason: "too low" });
    expect(vase.state).toMatchObject({ bids: [{ amount: 50, by: "Ada" }], isSold: false });
  });
});

describe("the tests of the last release", async () => {
  afterAll(() => void vi.useRealTimers());

  const isTest = (path: string) => /^(manual\/(reference\/)?testing|template\/test)\/.*\.m?ts$/.test(path);
  const tests = Object.keys(programs).filter(isTest).sort();

  for (const path of tests) {
    await import(join(folder, release, path));
    // One of them turns on fake timers when it is imported. No hook of this suite runs if a filter skips its tests.
    vi.useRealTimers();
  }
});

describe("the page of the last release", () => {
  it("shows a vote", async () => {
    const template = join(folder, release, "template/src");
    const { default: app } = await import(join(template, "server.ts"));
    const endpoint = app({ secretKeyBase: "a secret only for tests", store: memoryStore() }, () => {});
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    onTestFinished(() => endpoint.stop());

    vi.stubGlobal("location", new URL(`http://127.0.0.1:${port}`)).stubGlobal("WebSocket", WebSocket);
    onTestFinished(() => void vi.unstubAllGlobals());
    const { Poll } = await import(join(template, "web/poll.tsx"));
    const { client } = await import(join(template, "web/client.ts"));
    onTestFinished(() => client.disconnect());

    const page = await openReactPage();
    await page.render(createElement(Poll));
    (await until(() => page.container.querySelector("button"), "the page shows the poll")).click();

    await until(() => page.text.includes("pizza 1sushi 0"), "the page shows the vote");
    await page.close();
  });
});

describe("the names of the last release", () => {
  const readNames = (file: string) => readFileSync(join(folder, release, "names", file), "utf8").trimEnd();
  const [commands = "", loads = ""] = readNames("commands.txt").split("\n\n");

  it("are commands and options of simurgh", async () => {
    const program = await commandLine();
    for (const [name, ...args] of commandsIn(commands)) {
      expect(name).toBe("simurgh");
      await program.parseAsync(args, { from: "user" });
    }
  });

  it.each(commandsIn(loads))("are options of %s %s", async (_name, first = "", ...rest) => {
    const { stdout } = await runLoad(first === "worker" ? [first, "--help"] : ["--help"]);
    const options: string[] = stdout.match(/(?<=^ {2})--[a-z-]+/gm) ?? [];
    expect(rest.filter((word) => word.startsWith("--") && !options.includes(word))).toEqual([]);
  });

  it("are metrics", async () => {
    const metrics = (await allMetrics()).map(({ name, type }) => `${type} ${name}`);
    const missing = readNames("metrics.txt").split("\n");
    expect(missing.filter((metric) => !metrics.includes(metric))).toEqual([]);
  });

  it("are paths of the HTTP ports", async () => {
    const key = "a-key-of-20-characters";
    const { endpoint, port, healthPort } = await startMeasured({ apiKeys: [key], dashboardToken: key });
    const missing: string[] = [];
    for (const route of readNames("routes.txt").split("\n")) {
      const [method = "", side, path = ""] = route.split(" ");
      const headers = { authorization: `Bearer ${key}` };
      const body = method === "POST" ? "{}" : "";
      const { status } = await ask(side === "clients" ? port : healthPort, path, { method, headers, body });
      if ([404, 405].includes(status)) missing.push(`${status} ${route}`);
    }
    await endpoint.stop();
    expect(missing).toEqual([]);
  });
});
