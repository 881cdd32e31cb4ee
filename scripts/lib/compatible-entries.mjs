/** The parts of the build for tools that cannot load the package's ES modules through `exports`. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, posix, relative } from "node:path";
import { build } from "esbuild";
import { browserEntries, exportedModules, modulesOf } from "./entries.mjs";

/**
 * Writes a file such as `react.js` into the root of the package. Parcel, and Metro before 0.82, ignore `exports` by default and look
 * for these files.
 *
 * The field `browser` cannot do this job: Vite 5 to 7 apply its key `./react` to our own `import "react"`.
 */
export function writeRootEntries() {
  for (const name of browserEntries) writeFileSync(`${name}.js`, `export * from "./dist/${name}.js";\n`);
}

/**
 * Writes a CommonJS copy of the built modules to `dist/cjs`, for Jest.
 *
 * Node, Bun and bundlers can `require` an ES module. The conditions `module-sync`, `bun` and `module` in `exports` keep them away from
 * this copy, so that a program with both `import` and `require` has each class once.
 */
export async function writeCommonJs() {
  const folder = join("dist", "cjs");
  rmSync(folder, { recursive: true, force: true });

  await build({
    entryPoints: await modulesOf(exportedModules()),
    outbase: "dist",
    outdir: folder,
    format: "cjs",
    // Jest runs `import()` only with an experimental flag.
    supported: { "dynamic-import": false },
    plugins: [importMetaUrl],
    logLevel: "error",
  });
  writeFileSync(join(folder, "package.json"), '{ "type": "commonjs", "sideEffects": false }\n');
  writeCommonJsTypes();
  await writeRequiredYjs();
}

/**
 * `require("yjs")` and `import "yjs"` load two copies of Yjs, whose documents do not mix, and a CommonJS program can use either. So each
 * entry for Yjs gets a twin that requires it, and shares all other modules with the rest of the package.
 */
async function writeRequiredYjs() {
  for (const name of ["yjs", "yjs-client"]) {
    await build({
      entryPoints: [`dist/${name}.js`],
      outfile: `dist/cjs/required-${name}-twin.js`,
      bundle: true,
      format: "cjs",
      platform: "node",
      packages: "external",
      plugins: [onlyYjsModules],
      logLevel: "error",
    });
    writeFileSync(`dist/cjs/required-${name}.js`, chooserOf(name, await exportsOf(`dist/${name}.js`)));
  }
}

/**
 * The entry that `require` gets. It chooses at the first call, because the program may require Yjs after it.
 *
 * @param {string} name
 * @param {readonly string[]} functions
 */
function chooserOf(name, functions) {
  return `"use strict";
let chosen;
function choose() {
  const isYjsRequired = require.cache[require.resolve("yjs")] !== undefined;
  return (chosen ??= isYjsRequired ? require("./required-${name}-twin.js") : require("../${name}.js"));
}
Object.defineProperty(exports, "__esModule", { value: true });
${functions.map((one) => `exports.${one} = function ${one}(...values) { return choose().${one}(...values); };`).join("\n")}
`;
}

/** @param {string} path */
async function exportsOf(path) {
  const { metafile } = await build({ entryPoints: [path], format: "esm", metafile: true, write: false });
  return Object.values(metafile.outputs).flatMap((output) => output.exports);
}

/** @type {import("esbuild").Plugin} */
const onlyYjsModules = {
  name: "only the modules of Yjs",
  setup(plugin) {
    plugin.onResolve({ filter: /^\./ }, ({ path, resolveDir }) => {
      const inDist = relative("dist", join(resolveDir, path)).replaceAll("\\", "/");
      return inDist.startsWith("yjs") ? undefined : { path: `../${inDist}`, external: true };
    });
  },
};

/** The types of the copy are those of the ES modules, so that a project with both kinds of files can pass values between them. */
function writeCommonJsTypes() {
  const { exports: entries } = JSON.parse(readFileSync("package.json", "utf8"));

  for (const entry of Object.values(entries)) {
    if (typeof entry === "string") continue;

    const original = posix.relative(posix.dirname(entry.require.types), entry.default);
    const lines = [
      "// @ts-ignore With `module: node16`, TypeScript does not let CommonJS import an ES module.",
      `export * from "${original}";`,
    ];
    writeFileSync(entry.require.types, `${lines.join("\n")}\n`);
  }
}

/**
 * Gives each copy the URL of its original, because modules find files such as `package.json` relative to it.
 *
 * @type {import("esbuild").Plugin}
 */
const importMetaUrl = {
  name: "import.meta.url",
  setup(plugin) {
    plugin.onLoad({ filter: /\.js$/ }, ({ path }) => {
      const source = readFileSync(path, "utf8");
      if (!source.includes("import.meta.url")) return { contents: source };

      const copy = join("dist", "cjs", relative("dist", path));
      const original = JSON.stringify(relative(dirname(copy), path).replaceAll("\\", "/"));
      const url = `new URL(${original}, require("node:url").pathToFileURL(__filename)).href`;
      return { contents: source.replaceAll("import.meta.url", url) };
    });
  },
};
