import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { isInstalled } from "../../../scripts/lib/freshness.mjs";
import { runIn } from "../../support/package/installed-package.js";
import { startProgram } from "../../support/program.js";
import { releaseTest, releaseVariants } from "../../support/rounds.js";

const scripts = fileURLToPath(new URL("../../../scripts", import.meta.url));

/** Replaces the compiler. It records each run, and fails if the source contains `mistake`. */
const compiler = `#!/usr/bin/env node
const fs = require("node:fs");
fs.appendFileSync("compiled", process.argv.at(-1) + "\\n");
if (fs.readFileSync("src/index.ts", "utf8").includes("mistake")) {
  console.log("src/index.ts: a mistake");
  process.exit(1);
}
fs.mkdirSync("dist/cli", { recursive: true });
fs.writeFileSync("dist/cli/main.js", "");
if (process.argv.at(-1) !== "src") fs.mkdirSync("examples/chat/dist", { recursive: true });
`;

describe("scripts/prepare.mjs", () => {
  let folder = "";
  /** A clone after its first `prepare`. Each test has a copy, because the installation takes long. */
  let prepared = "";
  let firstResult = {};
  const write = (path: string, text: string | object) =>
    writeFileSync(join(folder, path), typeof text === "string" ? text : JSON.stringify(text));
  const prepareWith = async (variables: NodeJS.ProcessEnv, flags: readonly string[]) => {
    // The script runs npm, which may ask its registry for advisories.
    const env = { NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS, ...variables };
    const program = startProgram(
      process.execPath,
      [join(folder, "scripts/prepare.mjs"), ...flags],
      env,
      folder,
    );
    const { code } = await program.ended;
    expect(program.stdout).toBe("");
    return { code, output: program.stderr };
  };
  const prepare = (...flags: string[]) => prepareWith({}, flags);
  beforeAll(async () => {
    prepared = mkdtempSync(join(tmpdir(), "simurgh-test-"));
    folder = prepared;
    cpSync(scripts, join(folder, "scripts"), { recursive: true });
    // These steps need esbuild, which the clone does not have.
    write(
      "scripts/lib/compatible-entries.mjs",
      "export function writeCommonJs() {}\nexport function writeRootEntries() {}",
    );
    write("scripts/lib/bundle.mjs", "export function writeBundle() {}");
    for (const path of ["src", "compiler", "examples/chat", "test/all", "runner"])
      mkdirSync(join(folder, path), { recursive: true });
    // The packages are local folders, so that npm needs no registry.
    const root = {
      name: "simurgh",
      version: "1.0.0",
      engines: { node: ">=20.19" },
      workspaces: ["examples/chat", "test", "test/all"],
      devDependencies: { typescript: "file:compiler" },
    };
    const local = { name: "typescript", version: "1.0.0", bin: { tsc: "tsc.cjs" } };
    const chat = { name: "chat", dependencies: { simurgh: "file:../.." } };
    const tests = { name: "tests", devDependencies: { runner: "file:../runner" } };
    const all = { name: "all", devDependencies: { chat: "*" } };
    write("package.json", root);
    write("compiler/package.json", local);
    write("compiler/tsc.cjs", compiler);
    write("examples/chat/package.json", chat);
    write("test/package.json", tests);
    write("test/all/package.json", all);
    write("runner/package.json", { name: "runner", version: "1.0.0" });
    write("package-lock.json", {
      name: root.name,
      lockfileVersion: 3,
      packages: {
        "": root,
        compiler: { name: local.name, version: local.version, bin: local.bin, dev: true },
        "examples/chat": chat,
        runner: { version: "1.0.0", dev: true },
        test: tests,
        "test/all": all,
        "node_modules/all": { resolved: "test/all", link: true },
        "node_modules/runner": { resolved: "runner", link: true },
        "node_modules/chat": { resolved: "examples/chat", link: true },
        "node_modules/typescript": { resolved: "compiler", link: true },
        "node_modules/simurgh": { resolved: "", link: true },
        "node_modules/tests": { resolved: "test", link: true },
      },
    });
    for (const path of ["tsconfig.json", "tsconfig.base.json", "examples/chat/tsconfig.json"])
      write(path, {});
    write("src/index.ts", "");
    firstResult = await prepare();
  });
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "simurgh-test-"));
    cpSync(prepared, folder, { recursive: true, verbatimSymlinks: true });
  });
  afterEach(() => rmSync(folder, { recursive: true }));
  afterAll(() => rmSync(prepared, { recursive: true }));

  const remove = (...paths: string[]) => {
    for (const path of paths) rmSync(join(folder, path), { recursive: true });
  };
  const has = (path: string) => existsSync(join(folder, path));
  const read = (path: string) => readFileSync(join(folder, path), "utf8");
  const compiledProjects = () => read("compiled").trimEnd().split("\n");
  const timesCompiled = () => compiledProjects().length;

  releaseTest("installs and builds once, and then prints nothing", async () => {
    expect(firstResult).toEqual({ code: 0, output: "installing packages …\nbuilding …\n" });
    expect(existsSync(join(folder, "dist/cli/main.js"))).toBe(true);
    expect(await prepare()).toEqual({ code: 0, output: "" });
    expect(timesCompiled()).toBe(1);
  });

  releaseTest("fails with the required version if Node is too old", async () => {
    write("package.json", { engines: { node: ">=100.1" } });
    const output = `Simurgh needs Node 100.1 or newer; this is Node ${process.versions.node}\n`;
    expect(await prepare()).toEqual({ code: 1, output });
  });

  releaseTest("builds again if a source has changed or the build is missing", async () => {
    appendFileSync(join(folder, "src/index.ts"), "// more\n");
    expect(await prepare()).toEqual({ code: 0, output: "building …\n" });
    remove("dist");
    expect(await prepare()).toEqual({ code: 0, output: "building …\n" });
    expect(await prepare()).toEqual({ code: 0, output: "" });
  });

  releaseTest("installs again if the lockfile has changed or the packages are missing", async () => {
    appendFileSync(join(folder, "package-lock.json"), "\n");
    remove("node_modules/.package-lock.json");
    expect((await prepare()).output).toContain("installing packages …\n");
    remove("node_modules");
    expect((await prepare()).output).toContain("installing packages …\n");
    expect(await prepare()).toEqual({ code: 0, output: "" });
  });

  releaseTest("installs again if a dependency was added or has another version", async () => {
    const listing = "node_modules/.package-lock.json";
    const { packages } = JSON.parse(readFileSync(join(folder, listing), "utf8"));

    write(listing, { packages: {} });
    expect((await prepare()).output).toBe("installing packages …\n");

    write(listing, { packages: { ...packages, "node_modules/typescript": { version: "0.9.0" } } });
    expect((await prepare()).output).toBe("installing packages …\n");
  });

  releaseTest("builds once if it is started twice at the same time", async () => {
    remove("dist", "compiled");
    const both = await Promise.all([prepare(), prepare()]);
    expect(both.map(({ code }) => code)).toEqual([0, 0]);
    expect(timesCompiled()).toBe(1);
  });

  releaseTest("ignores the lock of a process that was killed", async () => {
    remove("dist");
    write(".simurgh/prepare.lock", "4194305");
    expect((await prepare()).code).toBe(0);
  });

  releaseTest("prints the errors of a failed build, and builds again the next time", async () => {
    write("src/index.ts", "mistake");
    const failed = { code: 1, output: "building …\nsrc/index.ts: a mistake\n\nbuilding failed\n" };
    expect(await prepare()).toEqual(failed);
    expect(await prepare()).toEqual(failed);
  });

  releaseTest("removes the types of deleted sources", async () => {
    write("dist/old.d.ts", "");
    write("dist/index.d.ts", "");
    appendFileSync(join(folder, "src/index.ts"), "// more\n");
    await prepare();
    expect(["old.d.ts", "index.d.ts"].map((file) => existsSync(join(folder, "dist", file)))).toEqual([
      false,
      true,
    ]);
  });

  describe("with --demo", () => {
    const nothing = { code: 0, output: "" };
    const built = { code: 0, output: "building …\n" };
    const installed = { code: 0, output: "installing packages …\n" };
    const installedAndBuilt = { code: 0, output: installed.output + built.output };
    const makeFresh = () => remove("node_modules", "dist", "examples/chat/dist", ".simurgh", "compiled");

    test.each(["production", ...releaseVariants("development")])(
      "installs no workspace and builds only the chat, with NODE_ENV=%s",
      async (NODE_ENV) => {
        makeFresh();
        expect(await prepareWith({ NODE_ENV }, ["--demo"])).toEqual(installedAndBuilt);

        expect(has("node_modules/tests")).toBe(false);
        expect(realpathSync(join(folder, "node_modules/simurgh"))).toBe(realpathSync(folder));
        expect(compiledProjects()).toEqual(["examples/chat"]);
        expect(await prepare("--demo")).toEqual(nothing);
      },
    );

    releaseTest(
      "leaves the rest to other commands, which keep the demo's packages and the lockfile",
      async () => {
        makeFresh();
        const lockfile = read("package-lock.json");
        await prepare("--demo");
        write("node_modules/.in-use", "");

        expect(await prepare("--package")).toEqual(built);
        expect(await prepare("--demo")).toEqual(nothing);
        expect(await prepare("--packages-only")).toEqual(installed);
        expect(await prepare("--build-only")).toEqual(built);
        expect(await prepare()).toEqual(nothing);

        expect(compiledProjects()).toEqual(["examples/chat", "src", "."]);
        expect(has("node_modules/tests")).toBe(true);
        expect(has("node_modules/.in-use")).toBe(true);
        expect(read("package-lock.json")).toBe(lockfile);
      },
    );

    releaseTest("does nothing after a full installation and build", async () => {
      expect(await prepare("--demo")).toEqual(nothing);
    });

    releaseTest("keeps the workspaces when it updates a full installation", async () => {
      const listing = "node_modules/.package-lock.json";
      const { packages } = JSON.parse(read(listing));
      write(listing, { packages: { ...packages, "node_modules/typescript": { version: "0.9.0" } } });

      expect(await prepare("--demo")).toEqual(installed);
      expect(has("node_modules/tests")).toBe(true);
    });

    releaseTest("builds again if the chat has changed", async () => {
      write("examples/chat/server.ts", "");
      expect(await prepare("--demo")).toEqual(built);
    });

    releaseTest("outdates the full build, even if the change that it built is undone", async () => {
      write("src/index.ts", "// more\n");
      await prepare("--demo");
      write("src/index.ts", "");
      expect(await prepare()).toEqual(built);
    });
  });

  describe("with --tools", () => {
    const installed = { code: 0, output: "installing packages …\n" };

    releaseTest(
      "installs no other workspace and builds nothing, and other commands keep the tools",
      async () => {
        remove("node_modules", "dist", ".simurgh", "compiled");

        expect(await prepare("--tools")).toEqual(installed);
        expect(["tests", "simurgh", "all"].map((name) => has(`node_modules/${name}`))).toEqual([
          true,
          true,
          false,
        ]);
        expect(has("compiled")).toBe(false);
        expect(await prepare("--tools")).toEqual({ code: 0, output: "" });

        remove("node_modules/simurgh");
        expect(await prepare("--demo", "--packages-only")).toEqual(installed);
        expect(has("node_modules/tests")).toBe(true);

        expect(await prepare("--packages-only")).toEqual(installed);
        expect(has("node_modules/all")).toBe(true);
      },
    );

    test("keeps the packages of a running demo", async () => {
      remove("node_modules");
      await prepare("--demo");
      write("node_modules/.in-use", "");

      expect(await prepare("--tools")).toEqual(installed);
      expect([".in-use", "tests", "simurgh"].filter((name) => !has(`node_modules/${name}`))).toEqual([]);

      expect(await prepare("--packages-only")).toEqual(installed);
      expect(has("node_modules/.in-use")).toBe(true);
    });
  });

  test("npm packs and installs the package from a git address, and does not change package.json", async () => {
    remove("node_modules", "dist", ".simurgh");
    const hooks = { prepare: "node scripts/prepare.mjs --package" };
    const manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
    write("package.json", { ...manifest, files: ["dist"], scripts: hooks });
    write(".gitignore", "node_modules\ndist\n.simurgh\ncompiled\n");
    const before = readFileSync(join(folder, "package.json"), "utf8");
    await runIn(folder, "git", ["init", "-q"]);
    await runIn(folder, "git", ["add", "."]);
    const identity = ["-c", "user.name=test", "-c", "user.email=test@example.com"];
    await runIn(folder, "git", [...identity, "commit", "-q", "-m", "all"]);
    const target = mkdtempSync(join(tmpdir(), "simurgh-test-"));
    writeFileSync(join(target, "package.json"), "{}");
    try {
      const { code, stderr } = await runIn(target, "npm", ["install", "--offline", `git+file://${folder}`]);
      expect(code, stderr).toBe(0);
      const installed = join(target, "node_modules", "simurgh");
      expect(existsSync(join(installed, "dist/cli/main.js"))).toBe(true);
      expect(readFileSync(join(installed, "package.json"), "utf8")).toBe(before);
    } finally {
      rmSync(target, { recursive: true });
    }
    await runIn(folder, "npm", ["install", "--offline"]);
    expect(readFileSync(join(folder, "package.json"), "utf8")).toBe(before);
    expect((await runIn(folder, "npm", ["pack", "--offline"])).code).toBe(0);
    expect(readFileSync(join(folder, "package.json"), "utf8")).toBe(before);
  });
});

test("the root has the dependencies of the chat, because npm start installs no workspace", () => {
  const dependenciesOf = (path: string) => {
    const { dependencies, devDependencies } = JSON.parse(
      readFileSync(new URL(path, import.meta.url), "utf8"),
    );
    return { ...dependencies, ...devDependencies };
  };
  const { simurgh: _link, ...ofChat } = dependenciesOf("../../../examples/chat/package.json");

  expect(dependenciesOf("../../../package.json")).toMatchObject(ofChat);
});

test("this repository counts as installed, so that its scripts do not install it again", () => {
  expect(isInstalled("all")).toBe(true);
});
