import { once } from "node:events";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join, posix } from "node:path";
import { build } from "esbuild";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { freePort } from "../../support/http.js";
import { codeBlocks, pageFiles } from "../../support/manual/code-blocks.js";
import {
  createProject,
  install,
  installArchive,
  pack,
  root,
  runIn,
} from "../../support/package/installed-package.js";
import { type Program, startProgram } from "../../support/program.js";
import { until } from "../../support/wait.js";

const manifest = JSON.parse(readFileSync(`${root}package.json`, "utf8"));
/** Entries that need another package, which the application installs. */
const withPeers = ["./react", "./vue", "./svelte", "./yjs", "./yjs-client", "./jwt", "./nats", "./redis"];
const entries = Object.keys(manifest.exports).filter((entry) => entry !== "./package.json");
const nameOf = (entry: string) => entry.replace(".", "simurgh");

describe("the package, installed in an empty project", () => {
  const folder = createProject();
  let files: readonly string[] = [];
  beforeAll(async () => {
    const packed = await pack(folder);
    files = packed.files;
    await installArchive(folder, packed.archive, ["zod", "@types/node"]);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  test("contains the files of its entries, its command and the documentation, but no sources", () => {
    const filesOf = (target: string | object): string[] =>
      typeof target === "string" ? [target] : Object.values(target).flatMap(filesOf);
    const targets = filesOf(manifest.exports);
    const expected = [...targets, ...Object.values<string>(manifest.bin)].map((path) =>
      path.replace("./", ""),
    );
    expect(expected.filter((path) => !files.includes(path))).toEqual([]);
    const inDist = files.filter((path) => path.startsWith("dist/"));
    expect(inDist.filter((path) => !/\.(js|js\.map|d\.ts)$/.test(path))).toEqual([
      "dist/cjs/package.json",
      "dist/dashboard/page.html",
    ]);
    const folders = files.flatMap((path) => /^(.*?)\//.exec(path)?.[1] ?? []);
    expect([...new Set(folders)].toSorted()).toEqual([
      "create-simurgh",
      "deploy",
      "dist",
      "docs",
      "examples",
      "load",
    ]);

    const deadLinks = files.flatMap((page) => {
      if (!page.endsWith(".md")) return [];
      const links = readFileSync(join(root, page), "utf8").matchAll(/\]\((?!https?:|#)([^)#\s]+)/g);
      const paths = [...links].map(([, link = ""]) => posix.join(posix.dirname(page), link));
      // `npm run docs` generates the reference, and the page that links to it says so.
      const written = paths.filter((path) => !path.startsWith("docs/api/"));
      return written.filter((path) => !files.some((file) => `${file}/`.startsWith(`${path}/`)));
    });
    expect(deadLinks).toEqual([]);
  });

  test("loads all entries, except those of frameworks that are not installed", async () => {
    const names = JSON.stringify(entries.map(nameOf));
    const script = `for (const name of ${names}) await import(name).catch((error) => console.log(name, error.code));`;
    const { stdout } = await runIn(folder, process.execPath, ["--input-type=module", "-e", script]);
    expect(stdout.trim().split("\n")).toEqual(
      ["react", "vue", "svelte", "yjs", "yjs-client"].map((name) => `simurgh/${name} ERR_MODULE_NOT_FOUND`),
    );
  });

  test.each([
    ["redis", "redis", '{ pubsub: redis({ url: "redis://" + server }) }'],
    ["nats", "@nats-io/transport-node", "{ pubsub: nats({ servers: server }) }"],
    ["postgres", "pg", '{ outbox: postgres({ url: "postgres://" + server }) }'],
    ["jwt", "jose", '{ sockets: { "/socket": socket({ auth: { verifier: jwt({ secret }) } }) } }'],
  ])("says at the start that %s needs a package, also with require", async (name, peer, options) => {
    const listener = createServer((client) => client.destroy()).listen(0, "127.0.0.1");
    await once(listener, "listening");
    const server = `127.0.0.1:${(listener.address() as AddressInfo).port}`;
    const script = `const { ${name} } = require("simurgh/${name}");
const { createEndpoint, socket } = require("simurgh");
const server = "${server}";
const secret = "a secret of at least thirty-two bytes";
const endpoint = createEndpoint({ sockets: {}, ...${options} });
endpoint.listen({ port: 0, host: "127.0.0.1" }).catch(({ message }) => console.log(message));`;
    const { stdout } = await runIn(folder, process.execPath, ["-e", script]);
    listener.close();
    expect(stdout).toBe(`engine_not_installed: the package ${peer} is missing: npm install ${peer}\n`);
  });

  test("works with require, also in a CommonJS bundle", async () => {
    const script = 'console.log(typeof require("simurgh").createEndpoint({ sockets: {} }).listen);';
    writeFileSync(join(folder, "required.cjs"), script);
    await build({
      absWorkingDir: folder,
      entryPoints: ["required.cjs"],
      outfile: "bundle.cjs",
      bundle: true,
      platform: "node",
      logLevel: "error",
    });
    for (const file of ["required.cjs", "bundle.cjs"])
      expect((await runIn(folder, process.execPath, [file])).stdout).toBe("function\n");
  });

  test.each(["nodenext", "bundler"])("has types for all entries: %s", async (resolution) => {
    const plain = entries.filter((entry) => !withPeers.includes(entry));
    const text = plain.map((entry) => `import "${nameOf(entry)}";\n`).join("");
    writeFileSync(join(folder, "entries.ts"), text);
    const module = resolution === "bundler" ? "esnext" : resolution;
    const options = `--noEmit --strict --target es2023 --types node --module ${module} --moduleResolution ${resolution}`;
    const tsc = join(root, "node_modules", ".bin", "tsc");
    const { stdout } = await runIn(folder, tsc, [...options.split(" "), "entries.ts"]);
    expect(stdout).toBe("");
  });

  // TypeScript 7 no longer has this resolution, and earlier versions do not read `exports` with it.
  test("has types for all entries: node10", () => {
    const { types, typesVersions, exports } = manifest;
    const typesOf = (name: string) =>
      (typesVersions["*"][name] ?? typesVersions["*"]["*"])[0].replace("*", name);
    expect(entries.map((entry) => (entry === "." ? types : typesOf(entry.slice(2))))).toEqual(
      entries.map((entry) => exports[entry].types),
    );
  });
});

describe("the first programs of the documentation", () => {
  const folder = createProject();
  let port = 0;
  const programs: Program[] = [];
  beforeAll(async () => {
    install(folder, ["zod", "phoenix", "tsx"]);
    // As `npm init` creates it.
    writeFileSync(join(folder, "package.json"), '{ "type": "commonjs" }');
    port = await freePort();
    for (const { page, path, text } of pageFiles(codeBlocks("README.md"))) {
      mkdirSync(join(folder, page), { recursive: true });
      writeFileSync(join(folder, path), text.replace("4000", String(port)));
    }
  });
  afterAll(() => rmSync(folder, { recursive: true }));
  afterEach(async () => {
    for (const { child, ended } of programs.splice(0)) {
      child.kill("SIGKILL");
      await ended;
    }
  });

  const start = (args: string[]) => {
    const program = startProgram(process.execPath, args, {}, folder);
    programs.push(program);
    return program;
  };

  test("README.md: the client sees its vote, and the server exits after SIGTERM", async () => {
    const server = start(["--import", "tsx", "README.md/server.mts"]);
    await until(
      () => server.stderr.includes(`listening url=http://localhost:${port}`),
      "the server is listening",
    );
    await start(["--import", "tsx", "README.md/client.mts"]).line("0 1");
    server.child.kill("SIGTERM");
    expect(await server.ended).toEqual({ code: 0, signal: null });
  });

  test("README.md: simurgh up runs the server on several nodes", async () => {
    const simurgh = "node_modules/simurgh/dist/cli/main.js";
    const options = ["--port", String(port), "--nodes", "2", "--balancer", "embedded"];
    const up = start([simurgh, "up", "README.md/server.mts", ...options]);
    await up.line("ready ");
    up.child.kill("SIGTERM");
    expect(await up.ended).toEqual({ code: 0, signal: null });
  });
});
