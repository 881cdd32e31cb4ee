import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { createElement } from "react";
import { memoryStore, phoenixToken } from "simurgh";
import { connect, history } from "simurgh/client";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { openReactPage } from "../../support/browser/react-page.js";
import { commandLine, commandsIn } from "../../support/fleet/command-line.js";
import { ask, freePort } from "../../support/http.js";
import { compilerFaults, importsOf, isAvailable } from "../../support/manual/code-blocks.js";
import { allMetrics } from "../../support/monitoring/metric-list.js";
import { startMeasured } from "../../support/monitoring/metrics.js";
import { root, runIn } from "../../support/package/installed-package.js";
import { runLoad, simurgh, startProgram } from "../../support/program.js";
import {
  releasedFiles,
  releasedFolder,
  storedPaths,
  writeFiles,
} from "../../support/releases/released-files.js";
import { releases, releasesWithDocuments, releasesWithStores } from "../../support/releases/releases.js";
import { until } from "../../support/wait.js";

/** Has all files of each release, in a place from which they find the packages of this repository. */
const folder = join(root, ".simurgh/released");

rmSync(folder, { recursive: true, force: true });
for (const release of releases) writeFiles(join(folder, release), releasedFiles(release));
copyFileSync(join(releasedFolder, "tsconfig.json"), join(folder, "tsconfig.json"));

/**
 * Pages of the manual with a server and a client for Node. The start has them up to 0.4.0, the answers are there up to 0.3.0, and the README
 * has a room since then.
 */
const startPage = "manual/start";
const answersPage = "manual/guides/ai-answers";
const readmePage = "manual/readme";

/** What the client of the README prints, in the releases before it became a poll. */
const readmeOutputs: Record<string, { last: string; output: RegExp }> = {
  "0.3.0": { last: "sold for", output: /^highest bid: 50$.*^sold for 50$/ms },
  "0.4.0": { last: "final score", output: /^1 : 0$.*^final score: \{ red: 1, blue: 0 \}$/ms },
};

/** Pages are compiled together with servers here, so they see the timers of Node instead of those of a browser. */
const isTimerOfPage = (fault: string) =>
  /\/web\/.*Type 'Timeout' is not assignable to type 'number'/.test(fault);

beforeAll(async () => {
  const { stdout } = await runIn(folder, join(root, "node_modules/.bin/tsc"), ["--pretty", "false"]);
  const faults = compilerFaults(stdout).filter((fault) => !isTimerOfPage(fault));
  expect(faults, faults.join("\n")).toEqual([]);
});
afterAll(() => rmSync(folder, { recursive: true }));

it("stores each text of the releases once", () => {
  const texts = storedPaths().map((path) => readFileSync(join(releasedFolder, path), "utf8"));

  expect(new Set(texts).size).toBe(texts.length);
});

describe.each(releases)("the programs of release %s", (release) => {
  const built = join(folder, "dist", release);
  let scripts: string[] = [];

  beforeAll(async () => {
    const pages = [startPage, answersPage, readmePage];
    const ports = new Map(await Promise.all(pages.map(async (page) => [page, await freePort()] as const)));
    scripts = readdirSync(built, { recursive: true, encoding: "utf8" }).filter((path) =>
      /\.m?js$/.test(path),
    );
    for (const path of scripts) {
      const port = pages.find((page) => path.startsWith(page));
      const text = readFileSync(join(built, path), "utf8");
      writeFileSync(join(built, path), text.replaceAll(/\b4[01]00\b/g, String(ports.get(port ?? "") ?? 0)));
    }
  });

  /** Runs modules in one process. */
  async function run(modules: readonly string[], end: string, args: readonly string[] = []) {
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
    const flags = ["--input-type=module", "-e", code, ...args];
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
      const areAvailable = names.every((name) => name.startsWith("simurgh") || isAvailable(name));
      // Clients need a browser or their server, and certificates in /etc do not exist here.
      return areAvailable && names.includes("simurgh") && !/[/-](client|react|testing)"|`\/etc\//.test(text);
    });
    expect(servers.length).toBeGreaterThan(30);
    await run(servers, "process.exit();");
  });

  /** Runs the server and the client of a page until a line begins with `last`. Resolves with their output. */
  async function runPage(page: string, last: string, input?: string): Promise<string> {
    const modules = ["server.mjs", "client.mjs"].map((file) => `await import("./${file}");`);
    const flags = ["--input-type=module", "-e", modules.join("")];
    const program = startProgram(process.execPath, flags, {}, join(built, page), input);
    onTestFinished(async () => {
      program.child.kill();
      await program.ended;
    });

    await program.line(last);
    return program.stdout;
  }

  if (existsSync(join(folder, release, startPage))) {
    it("connect a client to a server", async () => {
      expect(await runPage(startPage, ">", "hello\n")).toContain("> hello");
    });
  }

  if (existsSync(join(folder, release, answersPage))) {
    it("stream an answer", async () => {
      const modules = [`${answersPage}/server.mjs`, `${answersPage}/client.mjs`];
      // The client exits after the last word of the answer.
      const output = await run(modules, "", ["client", "1", "Why?"]);
      expect(output).toMatch(/You asked: Why\? Here is a long answer( to it)?\./);
    });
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

  if (!releasesWithStores.includes(release)) return;

  it("play the room of the README", async () => {
    // A timer of ten seconds fires after a tenth of a second.
    const server = join(built, readmePage, "server.mjs");
    writeFileSync(server, readFileSync(server, "utf8").replace("10_000", "100"));

    const { last, output } = readmeOutputs[release] ?? { last: "0 1", output: /^0 0$.*^0 1$/ms };
    expect(await runPage(readmePage, last)).toMatch(output);
  });

  it("call a room from the server", async () => {
    const [program, output] = releasesWithDocuments.includes(release)
      ? ["manual/room-database/server.js", "{ isOpen: false }"]
      : ["manual/rooms/program-3.mjs", "ok { isOpen: false }"];
    expect(await run([program], "process.exit();")).toContain(output);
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

describe.each(releases)("the tests of release %s", async (release) => {
  afterAll(() => void vi.useRealTimers());

  const isTest = (path: string) => /^(manual\/(reference\/)?testing|template\/test)\/.*\.m?ts$/.test(path);
  const tests = Object.keys(releasedFiles(release)).filter(isTest).sort();

  for (const path of tests) {
    await import(join(folder, release, path));
    // One of them turns on fake timers when it is imported. No hook of this suite runs if a filter skips its tests.
    vi.useRealTimers();
  }
});

const releasesWithChatPage = releases.filter((release) => !releasesWithDocuments.includes(release));

describe.each(releasesWithDocuments)("the page of release %s", (release) => {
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

describe.each(releasesWithChatPage)("the page of release %s", (release) => {
  it("shows people, and messages from before and after its connection was lost", async () => {
    const programs = join(folder, release);
    const { default: app } = await import(join(programs, "template/src/server.ts"));
    const { file, component, topic } = existsSync(join(programs, "template/src/web/room.tsx"))
      ? { file: "room.tsx", component: "Room", topic: "room:lobby" }
      : { file: "chat.tsx", component: "Chat", topic: "chat:lobby" };
    const { [component]: Page } = await import(join(programs, "template/src/web", file));
    const secretKeyBase = "a secret only for tests";
    const endpoint = app({ secretKeyBase });
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    const say = (body: string) =>
      endpoint.broadcast(topic, "new_msg", { id: body, from: "Omar", body, at: new Date() });
    say("first");
    const sockets: WebSocket[] = [];
    class Transport extends WebSocket {
      constructor(url: string, protocols?: string[]) {
        super(url, protocols);
        sockets.push(this);
      }
    }
    const token = phoenixToken({ secret: secretKeyBase, salt: "user" }).sign("Ada");
    const client = connect(`ws://127.0.0.1:${port}/socket`, {
      token: () => token,
      history,
      transport: Transport,
    });
    const page = await openReactPage();
    await page.render(createElement(Page, { client, name: "Ada" }));
    // The pages differ in their headings, and 0.2.0 shows the time of each message.
    const said = () => page.text.match(/Ada|Omar (first|second)/g)?.join(", ");
    await until(() => said() === "Ada, Omar first", "the page shows the message");
    for (const socket of sockets) socket.terminate();
    say("second");
    await until(() => said() === "Ada, Omar first, Omar second", "the page shows both messages");
    await page.close();
    client.disconnect();
    await endpoint.stop();
  });
});

describe.each(releases)("the names of release %s", (release) => {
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
