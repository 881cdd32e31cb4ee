import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { answerOf, payloadsOf } from "../../support/chat/chat-client.js";
import { phoenixVariants } from "../../support/clients/phoenix-clients.js";
import { readIgnore } from "../../support/deployment/ignore.js";
import { ask, freePort } from "../../support/http.js";
import { createProject, install, root, runIn } from "../../support/package/installed-package.js";
import { type Program, startProgram } from "../../support/program.js";
import { until } from "../../support/wait.js";

describe("create-simurgh", () => {
  const home = createProject();
  /** Only its name is used. */
  const archive = "simurgh-1.0.0.tgz";
  writeFileSync(join(home, archive), "");
  // npx also installs the package outside of the repository.
  for (const part of ["package.json", "dist", "template"])
    cpSync(join(root, "create-simurgh", part), join(home, "create-simurgh", part), { recursive: true });
  afterAll(() => rmSync(home, { recursive: true }));

  const create = (...args: string[]) =>
    runIn(home, process.execPath, ["create-simurgh/dist/main.js", ...args]);

  /** Creates a project, and links what `npm install` would install. */
  async function createInstalled(name: string, ...options: string[]): Promise<string> {
    const next = `cd ${name}\n  npm install\n  npm run dev\n`;
    const folder = join(home, name);
    expect(await create(name, ...options)).toEqual({
      code: 0,
      stdout: `Created ${folder}. Next:\n\n  ${next}`,
      stderr: "",
    });
    const { dependencies, devDependencies } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
    expect(dependencies.simurgh).toBe(`file:${archive}`);
    expect(existsSync(join(folder, archive))).toBe(true);
    const others = Object.keys({ ...dependencies, ...devDependencies }).filter((one) => one !== "simurgh");
    install(folder, [...others, ".bin"]);
    return folder;
  }

  const pageFiles = (folder: string) => readdirSync(join(folder, "src/web")).toSorted();

  async function runScript(folder: string, script: string): Promise<void> {
    const { code, stdout, stderr } = await runIn(folder, "npm", ["run", script]);
    if (code !== 0) throw new Error(`npm run ${script} failed:\n${stdout}${stderr}`);
  }

  /** Starts the project with the command in its Dockerfile. */
  async function startServer(folder: string, env: NodeJS.ProcessEnv = {}) {
    const [, command = ""] =
      /^ENTRYPOINT (.*)$/m.exec(readFileSync(join(folder, "Dockerfile"), "utf8")) ?? [];
    const [, ...args]: string[] = JSON.parse(command);
    const program = startProgram(process.execPath, args, { PORT: "0", ...env }, folder);
    const port = Number((await program.line("n1@127.0.0.1 listens")).split(":").at(-1));
    return { program, port };
  }

  /** Votes with an official client. Returns the state that includes the vote. */
  async function vote(port: number): Promise<unknown> {
    const socket = phoenixVariants[0]?.connect(port, {});
    if (!socket) throw new Error("no official client");

    try {
      const poll = socket.channel("poll:lunch");
      const states = payloadsOf(poll, "room_state");
      expect(await answerOf(poll.join())).toMatchObject({ status: "ok" });
      await until(() => states.length === 1, "the first state is received");

      poll.push("vote", { choice: "sushi" });
      return await until(() => states[1], "the vote is applied");
    } finally {
      socket.disconnect();
    }
  }

  test("creates a project that compiles, passes its tests, and serves its page and official clients", async () => {
    const folder = await createInstalled("lunch");
    expect(pageFiles(folder)).toEqual(["client.ts", "layout.tsx", "main.tsx", "poll.tsx", "style.css"]);
    await runScript(folder, "build");
    await runScript(folder, "test");
    const { program, port } = await startServer(folder);
    const [, script = ""] = /<script [^>]*src="([^"]+)"/.exec((await ask(port)).body) ?? [];
    for (const path of [script, "/an/address/of/a/router"]) expect((await ask(port, path)).status).toBe(200);

    expect(await vote(port)).toMatchObject({ state: { sushi: 1 } });
    program.child.kill();
    expect(await program.ended).toMatchObject({ code: 0 });
  });

  /** Starts what `npm run dev` starts. */
  async function startDevServer(folder: string) {
    const port = await freePort();
    const args = [join(root, "node_modules/.bin/vite"), "--host", "127.0.0.1", "--port", String(port)];
    const program = startProgram(process.execPath, args, {}, folder);
    await until(() => program.stdout.includes("ready in"), "Vite is ready");
    return { program, port };
  }

  async function voteAndKill({ program, port }: { program: Program; port: number }) {
    try {
      return await vote(port);
    } finally {
      program.child.kill("SIGKILL");
      await program.ended;
    }
  }

  test("creates a project whose rooms are in files during development, and then in the operator's store", async () => {
    const folder = await createInstalled("rooms", "--no-react");

    expect(await voteAndKill(await startDevServer(folder))).toMatchObject({ state: { sushi: 1 } });
    expect(await voteAndKill(await startDevServer(folder))).toMatchObject({ state: { sushi: 2 } });
    expect(readFileSync(join(folder, ".dockerignore"), "utf8")).toContain(".simurgh/");

    await runScript(folder, "build");
    const env = { SIMURGH_STORE: "files", SIMURGH_STORE_FOLDER: join(home, "volume") };
    expect(await voteAndKill(await startServer(folder, env))).toMatchObject({ state: { sushi: 1 } });
    expect(await voteAndKill(await startServer(folder, env))).toMatchObject({ state: { sushi: 2 } });
  });

  test("creates a project without React that compiles", async () => {
    const folder = await createInstalled("plain", "--no-react");
    expect(pageFiles(folder)).toEqual(["client.ts", "main.ts", "style.css"]);
    expect(readFileSync(join(folder, "package.json"), "utf8")).not.toContain("react");
    expect(await runIn(folder, join(root, "node_modules/.bin/tsc"), [])).toMatchObject({
      code: 0,
      stdout: "",
    });
  });

  test("keeps secrets out of the repository and the image", async () => {
    const folder = join(home, "secrets");
    expect(await create("secrets")).toMatchObject({ code: 0, stderr: "" });
    const secrets = [".env", ".env.production", "src/.env.local"];

    await runIn(folder, "git", ["init"]);
    const { stdout } = await runIn(folder, "git", ["check-ignore", ...secrets, "src/server.ts"]);
    expect(stdout.trim().split("\n")).toEqual(secrets);

    const isIgnored = readIgnore(readFileSync(join(folder, ".dockerignore"), "utf8"));
    expect([...secrets, ".git/config", "src/server.ts"].filter((path) => !isIgnored(path))).toEqual([
      "src/server.ts",
    ]);
  });

  test("keeps the files of a new repository", async () => {
    const folder = join(home, "cloned");
    mkdirSync(join(folder, ".git"), { recursive: true });
    const own = "not that of my-app";
    for (const name of ["README.md", "LICENSE", ".gitignore"]) writeFileSync(join(folder, name), own);
    expect(await create("cloned")).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/\.gitignore.*\.env/),
    });
    for (const name of ["README.md", "LICENSE", ".gitignore"])
      expect(readFileSync(join(folder, name), "utf8")).toBe(own);
    expect(existsSync(join(folder, "src/server.ts"))).toBe(true);
  });

  test.each([
    ["a folder with a project", [join(root, "docs")], "docs has package.json already: name another folder"],
    ["a name that npm refuses", ["My App"], '"My App" is no name for a package'],
    ["no folder", [], "name one folder for the project, such as: npm create simurgh my-app"],
    ["an unknown option", ["my-app", "--vue"], "Unknown option '--vue'"],
  ])("fails with one line for %s", async (_case, args, message) => {
    const { code, stderr } = await create(...args);
    expect({ code, lines: stderr.trim().split("\n") }).toEqual({
      code: 1,
      lines: [expect.stringContaining(message)],
    });
  });
});
