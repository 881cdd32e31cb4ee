import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { fleetFolder } from "../../../src/cli/control/folder.js";
import { ask, freePort } from "../../support/http.js";
import { descendants, main, type Program, startProgram } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const haproxy = requireServer("haproxy");

describe("releases in separate folders", () => {
  const toFree: (() => unknown)[] = [];
  afterEach(async () => {
    for (const free of toFree.splice(0).reverse()) await free();
  });

  /** Creates two releases of an application that returns its release, working directory and `PAINT`. */
  const makeReleases = () => {
    const root = mkdtempSync(join(tmpdir(), "simurgh-releases-"));
    toFree.push(() => rmSync(root, { recursive: true }));
    for (const release of ["one", "two"]) {
      mkdirSync(join(root, release));
      const answer = `[${JSON.stringify(release)}, process.cwd(), process.env.PAINT].join(" ")`;
      writeFileSync(
        join(root, release, "app.mjs"),
        `import { createEndpoint } from ${JSON.stringify(join(main, "../../index.js"))};
         export default ({ name, pubsub }) =>
           createEndpoint({ name, pubsub, sockets: {}, http: (_, response) => response.end(${answer}) });`,
      );
    }
    const switchTo = (release: string) => {
      rmSync(join(root, "current"), { force: true });
      symlinkSync(join(root, release), join(root, "current"));
    };
    switchTo("one");
    return { root, switchTo };
  };
  /** Runs `simurgh …` through a shell, which keeps the symbolic links of the folder in PWD. */
  const call = (folder: string, args: readonly string[], env: NodeJS.ProcessEnv): Program =>
    startProgram("sh", ["-c", 'cd "$0" && exec "$@"', folder, process.execPath, main, ...args], env);
  const up = async (folder: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) => {
    const port = await freePort();
    const program = call(folder, ["up", ...args, "--nodes", "1", "--port", `${port}`], env);
    toFree.push(async () => {
      program.child.kill("SIGTERM");
      await program.ended;
    });
    await program.line("ready ");
    return { port, program };
  };
  const answerOf = async (port: number) => (await ask(port)).body;

  test.each(["the release folder", "another folder"])(
    "a deploy from %s resolves the link `current` again, and uses the environment of the command",
    async (where) => {
      const { root, switchTo } = makeReleases();
      const current = join(root, "current");
      const { port } = await up(current, ["./app.mjs", "--balancer", "embedded"], { PAINT: "red" });
      expect(await answerOf(port)).toBe(`one ${join(root, "one")} red`);
      switchTo("two");
      const folder = where === "the release folder" ? current : tmpdir();
      const deploy = call(folder, ["deploy", "--port", `${port}`, "--settle", "0"], { PAINT: "blue" });
      expect(await deploy.ended, deploy.stderr).toEqual({ code: 0, signal: null });
      expect(await answerOf(port)).toBe(`two ${join(root, "two")} blue`);
    },
  );

  test("a deploy with a path uses the folder of the command, even if the first release was deleted", async () => {
    const { root } = makeReleases();
    const { port } = await up(join(root, "one"), ["./app.mjs", "--balancer", "embedded"], { PAINT: "red" });
    rmSync(join(root, "one"), { recursive: true });
    const missing = call(tmpdir(), ["deploy", "--port", `${port}`], {});
    expect(await missing.ended).toEqual({ code: 1, signal: null });
    expect(missing.stderr).toContain("no application at");
    const deploy = call(root, ["deploy", "two/app.mjs", "--port", `${port}`, "--settle", "0"], {});
    expect(await deploy.ended, deploy.stderr).toEqual({ code: 0, signal: null });
    // The variable of the last release.
    expect(await answerOf(port)).toBe(`two ${root} red`);
  });

  test.skipIf(haproxy.missing)(
    "HAProxy restarts after the working directory and the fleet's folder were deleted",
    async () => {
      const { root } = makeReleases();
      const { port, program } = await up(join(root, "one"), ["../two/app.mjs", "--balancer", "haproxy"]);
      rmSync(join(root, "one"), { recursive: true });
      rmSync(fleetFolder(port), { recursive: true });
      const isHaproxy = (pid: number) => readFileSync(`/proc/${pid}/comm`, "utf8").trim() === "haproxy";
      const [pid] = descendants(program.pid).filter(isHaproxy);
      expect(pid).toBeDefined();
      process.kill(pid ?? 0, "SIGKILL");
      await until(() => program.stderr.includes("haproxy exited"), "the log line of the exit");
      await until(async () => (await ask(port)).status === 200, "the load balancer answers again");
    },
  );
});
