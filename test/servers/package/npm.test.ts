import { afterEach, describe, expect, test } from "vitest";
import { rowsOf } from "../../support/fleet/elastic-cases.js";
import { untilGone } from "../../support/fleet/fleet.js";
import { testFolder } from "../../support/fleet/secret-fleet.js";
import { ask, freePort } from "../../support/http.js";
import { descendants, isRunning, type Program, startProgram } from "../../support/program.js";
import { until } from "../../support/wait.js";

describe("the chat, started by npm", () => {
  const programs: { program: Program; processes: () => number[] }[] = [];
  afterEach(async () => {
    for (const { program, processes } of programs.splice(0)) {
      const left = processes();
      for (const pid of left) if (isRunning(pid)) process.kill(pid, "SIGKILL");
      await program.ended;
    }
  });
  /** Skips `prestart` and `prenode`, which install and build. prepare.test.ts tests them. */
  const npm = (script: string, args: readonly string[], env: NodeJS.ProcessEnv) =>
    start(["run", "--ignore-scripts", script, "--", ...args], env);
  const start = (args: readonly string[], env: NodeJS.ProcessEnv) => {
    const program = startProgram("npm", args, { SIMURGH_STORE_FOLDER: testFolder(), ...env });
    let last: number[] = [];
    const processes = () => {
      if (isRunning(program.pid)) last = [program.pid, ...descendants(program.pid)];
      return last;
    };
    programs.push({ program, processes });
    return { program, processes };
  };
  const small = ["--nodes", "1", "--balancer", "embedded"];

  test.each(["SIGINT", "SIGTERM", "SIGKILL"] as const)(
    "npm start prints its URL, and all processes end after %s",
    async (signal) => {
      const port = await freePort();
      const { program, processes } = npm("start", small, { PORT: String(port) });
      await program.line(`ready http://localhost:${port}`);
      const all = processes();
      for (const { pid } of await rowsOf(port)) expect(all).toContain(pid);
      expect((await ask(port)).status).toBe(200);
      program.child.kill(signal);
      await untilGone(all);
    },
  );

  test("npm run nodes prints only JSON with --json, and all processes of npx simurgh up end after SIGTERM", async () => {
    const env = { PORT: String(await freePort()) };
    const args = ["exec", "--", "simurgh", "up", "examples/chat/dist/server.js", ...small];
    const { program, processes } = start(args, env);
    await program.line("ready ");
    const nodes = startProgram("npm", ["run", "-s", "nodes", "--", "--json"], env);
    expect(await nodes.ended).toMatchObject({ code: 0 });
    expect(JSON.parse(nodes.stdout)).toMatchObject([{ name: "n1@127.0.0.1" }]);
    const all = processes();
    program.child.kill("SIGTERM");
    await untilGone(all);
  });

  test("npm run node starts one node, and all processes end after SIGTERM", async () => {
    const port = await freePort();
    const { program, processes } = npm("node", ["--name", "n7@127.0.0.1"], { PORT: String(port) });
    await program.line("n7@127.0.0.1 listens");
    await until(
      async () => JSON.parse((await ask(port, "/health")).body).node === "n7@127.0.0.1",
      "the node responds",
    );
    const all = processes();
    program.child.kill("SIGTERM");
    await untilGone(all);
  });
});
