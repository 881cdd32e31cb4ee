import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { ask, freePort } from "../http.js";
import { type Program, startProgram } from "../program.js";
import { until } from "../wait.js";
import { linkPackages, root } from "./installed-package.js";

/** The project of a user, with the built package in its `node_modules`. It is removed after the test. */
export class UserProject {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), "simurgh-project-")));

  constructor(files: Readonly<Record<string, string>>, packages: readonly string[] = []) {
    onTestFinished(() => rmSync(this.folder, { recursive: true }));

    // Node needs neither the types nor the CommonJS copy, which are most of the files.
    const filter = (path: string) => !/\.(map|ts)$|\/dist\/cjs\/(?!package\.json|required-)/.test(path);
    for (const part of ["package.json", "dist"])
      cpSync(join(root, part), join(this.folder, "node_modules/simurgh", part), { recursive: true, filter });
    linkPackages(this.folder, packages);

    for (const [name, text] of Object.entries({ "package.json": "{}", ...files })) this.write(name, text);
  }

  write(name: string, text: string): void {
    const path = join(this.folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }

  /** Starts `simurgh …` in the project. It is stopped after the test. */
  start(args: readonly string[], runtime = process.execPath): Program {
    const program = startProgram(
      runtime,
      ["node_modules/simurgh/dist/cli/main.js", ...args],
      {},
      this.folder,
    );
    onTestFinished(async () => {
      program.child.kill("SIGTERM");
      await program.ended;
    });
    return program;
  }

  /** Starts a command that serves clients, on a free port. */
  async serve(args: readonly string[], runtime?: string) {
    const port = await freePort();
    const program = this.start([...args, "--port", String(port)], runtime);

    async function untilAnswer(expected: string): Promise<void> {
      const hasAnswer = async () => (await ask(port)).body === expected;
      const hasExited = () => program.child.exitCode !== null;
      await until(() => hasExited() || hasAnswer(), expected).catch(() => {});

      if (!(await hasAnswer().catch(() => false)))
        throw new Error(`the server does not answer "${expected}":\n${program.stdout}${program.stderr}`);
    }

    return { program, port, untilAnswer };
  }
}
