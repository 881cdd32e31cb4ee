/**
 * Writes the JavaScript of the package to `dist`, with source maps. Each module is in one file, so all entries and the command share
 * each class and variable. The code of servers is in chunks, which load faster. The modules that pages import stay single files,
 * because bundlers drop more of those.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { build } from "esbuild";
import { browserEntries, exportedModules, modulesOf } from "./entries.mjs";

/** Entries that work without Node. */
const pageEntries = [...browserEntries, "publisher"];
/** Entries that are of use only with an endpoint. */
const endpointEntries = ["discovery", "jwt", "nats", "redis", "testing/index", "yjs"];

/** Stands for the way to `dist` in an import, until the folder of the importing file is known. */
const distMark = "<dist>";

/** @type {import("esbuild").BuildOptions & { write: false }} */
const common = {
  outbase: "src",
  outdir: "dist",
  format: "esm",
  platform: "node",
  target: "es2023",
  sourcemap: true,
  write: false,
  logLevel: "warning",
};

const sourceOf = (/** @type {string} */ entry) => `./src/${entry}.ts`;
const pathFrom = (/** @type {string} */ folder, /** @type {string} */ path) =>
  relative(folder, path).replaceAll("\\", "/");

/** Also deletes the files of earlier builds. The page of the dashboard must be built. */
export async function writeBundle() {
  const pageModules = await modulesOf(pageEntries.map(sourceOf));
  const pages = await build({ ...common, entryPoints: pageModules });

  const entries = exportedModules().map((path) => path.slice("./dist/".length, -".js".length));
  const serverEntries = [...entries.filter((name) => !pageEntries.includes(name)), "cli/main"];
  const server = await build({
    ...common,
    entryPoints: serverEntries.map((name) => ({ in: sourceOf(name), out: name })),
    // One level below `dist`, like the sources that find files through `import.meta.url`.
    chunkNames: "chunks/[name]-[hash]",
    bundle: true,
    splitting: true,
    packages: "external",
    plugins: [wholeServer, leaveOut(pageModules), dashboardPage],
  });

  const files = [...pages.outputFiles, ...server.outputFiles];
  for (const { path, text } of files) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, path.endsWith(".map") ? text : finished(text, path));
  }

  const written = new Set(files.map(({ path }) => path));
  for (const path of readdirSync("dist", { recursive: true, encoding: "utf8" })) {
    const isOutdated = /^(?!cjs).*\.js(\.map)?$/.test(path) && !written.has(resolve("dist", path));
    if (isOutdated) rmSync(join("dist", path));
  }
}

/**
 * Imports the files of these modules, instead of copying them into a chunk.
 *
 * @param {readonly string[]} modules
 * @returns {import("esbuild").Plugin}
 */
function leaveOut(modules) {
  return {
    name: "leave out",
    setup(plugin) {
      plugin.onResolve({ filter: /^\./ }, ({ path, resolveDir }) => {
        const target = resolve(resolveDir, path);
        if (!modules.includes(target.replace(/\.js$/, ".ts"))) return undefined;

        return { path: `${distMark}/${pathFrom("src", target)}`, external: true, sideEffects: false };
      });
    },
  };
}

/**
 * esbuild makes a chunk for each combination of entries and dynamic imports that shares a module, which would cut the server into
 * dozens of files. So whatever runs with an endpoint imports the whole server, and is then no reason for a cut.
 *
 * @type {import("esbuild").Plugin}
 */
const wholeServer = {
  name: "whole server",
  setup(plugin) {
    const namespace = "with-server";

    plugin.onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) => {
      const isEndpointEntry = kind === "entry-point" && endpointEntries.map(sourceOf).includes(path);
      if (!isEndpointEntry && kind !== "dynamic-import") return undefined;

      return { namespace, path: pathFrom(".", resolve(resolveDir, path)) };
    });

    plugin.onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `import * as server from "./src/index.js"; export * from "./${path}";`,
      resolveDir: process.cwd(),
    }));
  },
};

/**
 * Puts the page of the dashboard into the code, because a bundle of the application has no files beside it.
 *
 * @type {import("esbuild").Plugin}
 */
const dashboardPage = {
  name: "dashboard page",
  setup(plugin) {
    plugin.onLoad({ filter: /src[/\\]dashboard[/\\]page\.ts$/ }, () => {
      const page = readFileSync("dist/dashboard/page.html", "utf8");
      return { contents: `export const pageHtml = () => ${JSON.stringify(page)};` };
    });
  },
};

/**
 * Corrects what esbuild has no option for. Each statement stays in its line, so the source map is still right.
 *
 * @param {string} code
 * @param {string} path
 */
function finished(code, path) {
  const toDist = pathFrom(dirname(path), "dist") || ".";
  // No module is imported for its effects. When esbuild bundles an application with a linked package, it warns of each such import.
  const bareImport = /^import "\.[^"]*";$/gm;

  return withClassNames(code).replaceAll(distMark, toDist).replace(bareImport, "");
}

/**
 * esbuild writes a class that refers to itself as `var Batch = class _Batch`, and logs and stack traces would show that name. A space
 * replaces the underscore, so that the columns of the source map stay right.
 *
 * @param {string} code
 */
function withClassNames(code) {
  const names = Array.from(code.matchAll(/^var (\w+) = class _\1\b/gm), ([, name]) => name);
  if (names.length === 0) return code;

  return code.replace(new RegExp(`\\b_(${names.join("|")})\\b`, "g"), " $1");
}
