import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parseAllDocuments } from "yaml";
import { commandLine, commandsIn } from "../../support/fleet/command-line.js";
import { freePort } from "../../support/http.js";
import {
  codeBlocks,
  compilerFaults,
  importsOf,
  isAvailable,
  packagesOf,
  pageFiles,
  pagesOfTemplate,
  writePages,
} from "../../support/manual/code-blocks.js";
import { docExampleFiles } from "../../support/manual/doc-examples.js";
import { createProject, install, root, runIn } from "../../support/package/installed-package.js";
import { startProgram } from "../../support/program.js";
import { listFiles, readText } from "../../tidy/repository.js";

const pages = listFiles().filter((path) => path === "README.md" || /^docs\/.*\.md$/.test(path));
const blocks = pages.flatMap((page) => codeBlocks(page));
const programs = pages
  .filter((page) => !pagesOfTemplate.includes(page))
  .flatMap((page) => pageFiles(blocks.filter((block) => block.page === page)));
/** They are compiled, but not run. */
const examples = docExampleFiles();

/** The package that an entry needs besides `simurgh`. */
const peers: Readonly<Record<string, string>> = {
  "simurgh/react": "react",
  "simurgh/jwt": "jose",
  "simurgh/nats": "@nats-io/transport-node",
  "simurgh/redis": "redis",
};
const isOwn = (name: string) => /^simurgh(\/|$)/.test(name);
const neededBy = (program: (typeof programs)[number]) =>
  importsOf(program).flatMap((name) => peers[name] ?? (isOwn(name) ? [] : name));

describe("the programs in the documentation", () => {
  const folder = createProject();
  beforeAll(() => {
    const names = new Set(pages.flatMap(packagesOf).filter((name) => isAvailable(name) && !isOwn(name)));
    install(folder, [...names]);
    writePages(folder, [...programs, ...examples]);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it("import only packages that the page or docs/install.md installs", () => {
    const missing = programs.flatMap((program) => {
      const installed = [...packagesOf("docs/install.md"), ...packagesOf(program.page)];
      const names = neededBy(program).filter((name) => !installed.includes(name));
      return names.map((name) => `${program.path}: add "npm install ${name}" to the page`);
    });
    expect(missing, missing.join("\n")).toEqual([]);
  });

  it("compile, and start without an error", async () => {
    expect(examples.length).toBeGreaterThan(50);

    const tsc = join(root, "node_modules/.bin/tsc");
    const { stdout } = await runIn(folder, tsc, ["--pretty", "false"]);
    const faults = compilerFaults(stdout);
    expect(faults, faults.join("\n")).toEqual([]);

    // Clients are not run: they need a browser, or a server with their channels. Certificates in /etc do not exist here.
    const servers = programs.filter((program) => {
      const names = importsOf(program);
      return (
        names.every((name) => isAvailable(name) || isOwn(name)) &&
        names.some(isOwn) &&
        !/\/(client|bindings|react|testing)"|`\/etc\//.test(program.text)
      );
    });
    const files = servers.map(({ path }) => `built/${path.replace(/(\.m?)ts$/, "$1js")}`);
    for (const file of files) {
      const path = join(folder, file);
      writeFileSync(path, readFileSync(path, "utf8").replaceAll(/\b4000\b/g, "0"));
    }
    const script = `const faults = [];
      for (const file of ${JSON.stringify(files)}) await import("./" + file).catch((error) => faults.push(file + ": " + error));
      console.log("\\n" + JSON.stringify(faults));
      process.exit();`;
    const secret = "a secret of enough bytes for all of them";
    const env = {
      SIMURGH_SECRET: secret,
      SUPABASE_JWT_SECRET: secret,
      SECRET_KEY_BASE: secret,
      SIMURGH_API_KEYS: "a-key-of-20-characters",
      API_KEY: "a-key-of-20-characters",
      // Without it, a program would connect to the machine's own PostgreSQL.
      DATABASE_URL: `postgresql://127.0.0.1:${await freePort()}/none`,
    };
    const run = startProgram(process.execPath, ["--input-type=module", "-e", script], env, folder);
    await run.ended;
    const failed = run.stdout.trim().split("\n").at(-1);
    expect(failed, `${failed}\n${run.stderr}`).toBe("[]");
  });
});

describe("the other code blocks", () => {
  const inLanguage = (language: string) => blocks.filter((block) => block.language === language);
  const placeOf = ({ page, line }: (typeof blocks)[number]) => `${page}:${line}`;

  it("have a language, or `text`", () => {
    expect(inLanguage("").map(placeOf)).toEqual([]);
  });

  it("call commands and options that exist", async () => {
    const program = await commandLine();
    const projects = ["package.json", "create-simurgh/template/package.json"];
    const scripts = projects.flatMap((path) => Object.keys(JSON.parse(readText(path)).scripts));
    const faults: string[] = [];
    for (const block of inLanguage("sh")) {
      for (const [name, ...args] of commandsIn(block.text)) {
        if (name === "npm" && args[0] === "run" && !scripts.includes(args[1] ?? ""))
          faults.push(`${placeOf(block)}: there is no "npm run ${args[1]}"`);
        if (name !== "simurgh") continue;
        await program
          .parseAsync(args, { from: "user" })
          .catch((error: Error) =>
            faults.push(`${placeOf(block)}: simurgh ${args.join(" ")}: ${error.message}`),
          );
      }
    }
    expect(faults, faults.join("\n")).toEqual([]);
  });

  it("are valid JSON and YAML", () => {
    for (const block of inLanguage("json"))
      expect(() => JSON.parse(block.text), placeOf(block)).not.toThrow();
    const errors = inLanguage("yaml").flatMap((block) =>
      parseAllDocuments(block.text).flatMap((document) =>
        document.errors.map((error) => `${placeOf(block)}: ${error.message}`),
      ),
    );
    expect(errors, errors.join("\n")).toEqual([]);
  });
});
