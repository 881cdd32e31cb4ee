import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createProject, install, root, runIn } from "../../support/package/installed-package.js";
import { browserEntries } from "../../tidy/rules/browser.js";

const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
const read = (path: string) => readFileSync(join(root, path), "utf8");

/** The ES modules of the build, relative to the repository. */
const outputs = readdirSync(join(root, "dist"), { recursive: true, encoding: "utf8" })
  .filter((path) => path.endsWith(".js") && !path.startsWith("cjs"))
  .map((path) => join("dist", path));

function sourcesOf(output: string): string[] {
  const { sources }: { sources: string[] } = JSON.parse(read(`${output}.map`));
  return sources.map((source) => join(dirname(output), source));
}

/** The files and packages that Node loads with a built file, before any dynamic import. */
function loadedWith(entry: string) {
  const files = new Set([entry]);
  const packages = new Set<string>();

  for (const file of files) {
    for (const [, specifier = ""] of read(file).matchAll(
      /^(?:import|(?:import|export|\}).* from) "(.*)";$/gm,
    )) {
      if (specifier.startsWith(".")) files.add(join(dirname(file), specifier));
      else packages.add(specifier);
    }
  }
  return { files: [...files], packages: [...packages] };
}

describe("the built files", () => {
  test("contain each module once", () => {
    const sources = outputs.flatMap(sourcesOf);
    expect(sources).toContain("src/shared/errors.ts");
    expect(sources.filter((source, index) => sources.indexOf(source) !== index)).toEqual([]);
  });

  test("have source maps that lead to the sources, without a path of this machine", () => {
    expect(outputs.flatMap(sourcesOf).filter((source) => !existsSync(join(root, source)))).toEqual([]);
    expect(outputs.filter((path) => (read(path) + read(`${path}.map`)).includes(root))).toEqual([]);
  });

  test("are few for a server", () => {
    const { files, packages } = loadedWith("dist/index.js");
    expect(packages).toContain("ws");
    expect(files.length).toBeLessThanOrEqual(30);
  });

  test("do not import node:http, which would load Node's WebSocket client", () => {
    expect(outputs.filter((path) => read(path).includes('from "node:http"'))).toEqual([]);
  });

  // A bundler drops an unused file as a whole. In a chunk, it has to keep each statement that may have an effect.
  test.each(browserEntries)("are one for each module of %s", (source) => {
    const { files } = loadedWith(source.replace(/^src(.*)ts$/, "dist$1js"));
    expect(files.filter((file) => file.startsWith("dist/chunks/"))).toEqual([]);
  });

  // npm checks the range of an optional peer even in a project that never uses its entry, and fails with ERESOLVE.
  test("accept any version of an optional peer", () => {
    expect(new Set(Object.values(manifest.peerDependencies))).toEqual(new Set(["*"]));
  });

  test("import an optional peer at once only in its own entries", () => {
    const peers = Object.keys(manifest.peerDependencies);
    const isPeer = (name: string) => peers.some((peer) => `${name}/`.startsWith(`${peer}/`));
    const importers = outputs.filter((path) => loadedWith(path).packages.some(isPeer));

    // The other chunks, and the modules of pages, are loaded by one of these.
    const isEntry = (path: string) =>
      /^dist\/([^/]*|cli\/main\.js|testing\/index\.js|chunks\/(?!chunk-).*)$/.test(path);
    expect(
      importers
        .filter(isEntry)
        .map((path) => path.replace(/(-[A-Z\d]{8})?\.js$/, ""))
        .toSorted(),
    ).toEqual([
      "dist/chunks/jwt-verifier",
      "dist/react",
      "dist/svelte",
      "dist/vue",
      "dist/yjs",
      "dist/yjs-client",
    ]);
  });

  test("are as deep as their sources if they find other files through import.meta.url", () => {
    const usesUrl = (path: string) => /new URL\(.*import\.meta\.url/.test(read(path));
    const users = outputs.filter(usesUrl).flatMap((output) => [output, ...sourcesOf(output).filter(usesUrl)]);

    expect(users).toContain("src/cli/own-files.ts");
    expect(users.filter((path) => path.split("/").length !== 3)).toEqual([]);
  });

  // esbuild numbers the classes of one name in a chunk. Give one of them another name in its source.
  test("have the names of all classes", () => {
    const renamed = outputs.flatMap((output) => {
      const sources = sourcesOf(output).map(read).join("\n");
      const classes = read(output).matchAll(/^var (\w+) = class\b(?: +(?!extends\b)(\w+))?/gm);
      const names = Array.from(classes, ([, variable, name = variable]) => name);
      return names.filter((name) => !new RegExp(`\\bclass ${name}\\b`).test(sources));
    });
    expect(renamed).toEqual([]);
  });
});

describe("the built package in a project", () => {
  const folder = createProject();
  beforeAll(() => install(folder, ["react", "vue", "svelte", "yjs", "y-protocols"]));
  afterAll(() => rmSync(folder, { recursive: true }));

  async function print(script: string, ...flags: string[]): Promise<string> {
    writeFileSync(join(folder, "script.js"), script);
    const { code, stdout, stderr } = await runIn(folder, process.execPath, [...flags, "script.js"]);
    expect(code, stderr).toBe(0);
    return stdout;
  }

  test("exports each function and class under no other name than its own", async () => {
    const entries = Object.keys(manifest.exports).filter((entry) => entry !== "./package.json");
    const script = `for (const entry of ${JSON.stringify(entries)})
      for (const [name, value] of Object.entries(await import(entry.replace(".", "simurgh"))))
        if (typeof value === "function" && ![name, ""].includes(value.name)) console.log(entry, name, value.name);`;
    expect(await print(script)).toBe("");
  });

  test("throws errors of one class from all entries", async () => {
    const script = `import { SimurghError } from "simurgh";
      import { jwt } from "simurgh/jwt";
      import { postgresEngine } from "simurgh/postgres";
      import { redis } from "simurgh/redis";
      for (const create of [jwt, postgresEngine, redis])
        try { create({ url: "http://localhost", schema: "a b" }); } catch (error) { console.log(error instanceof SimurghError); }`;
    expect(await print(script)).toBe("true\ntrue\ntrue\n");
  });

  test("has stacks with the names of functions, and with their sources if source maps are enabled", async () => {
    const script = `import { createEndpoint } from "simurgh";
      createEndpoint({ get sockets() { console.log(new Error().stack); process.exit(); } });`;
    expect(await print(script)).toMatch(/at createEndpoint \(.*simurgh\/dist\/chunks\//);

    const stack = await print(script, "--enable-source-maps");
    const [, file = "", line] = /at createEndpoint \(.*simurgh\/(src\/.*\.ts):(\d+)/.exec(stack) ?? [];
    expect(file, stack).toBe("src/endpoint/create-endpoint.ts");
    expect(read(file).split("\n")[Number(line) - 1]).toContain("checkGroups(given)");
  });

  test.each([[[]], [["--enable-source-maps"]]])(
    "leaves its own frames out of its errors, also as a linked package: %j",
    async (flags) => {
      const script = `import { jwt } from "${pathToFileURL(join(root, "dist/jwt.js"))}";
        try { jwt({}); } catch ({ stack }) { console.log(stack); }`;
      const frames = (await print(script, ...flags)).match(/^ +at .*/gm);
      expect(frames).toEqual([expect.stringContaining("script.js")]);
    },
  );
});
