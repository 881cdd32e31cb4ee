import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build, type Plugin } from "esbuild";
import { codeBlocks } from "../support/manual/code-blocks.js";
import { root } from "../support/package/installed-package.js";
import { loadReleasedProvider, moduleOf } from "../support/releases/releases.js";

/** The name of the release that the sources in `src` are. */
export const currentRelease = "current";

export type ClientModule = typeof import("../../src/client-node.js");

/** Resolves the entries of the package to a release. */
function entriesOf(release: string): Plugin {
  const frozen = release === currentRelease ? undefined : fileURLToPath(moduleOf(release));

  return {
    name: "release",
    setup(bundler) {
      bundler.onResolve({ filter: /^simurgh(\/|$)/ }, ({ path }) => {
        const [, entry = "index"] = path.split("/");
        if (frozen === undefined) return { path: join(root, "src", `${entry}.ts`) };
        return { path: "all entries", namespace: "frozen" };
      });

      // As CommonJS, so that a part can import a name that the last release lacks.
      bundler.onLoad({ filter: /.*/, namespace: "frozen" }, () => ({
        contents: `module.exports = require(${JSON.stringify(frozen)});`,
        resolveDir: root,
      }));
    },
  };
}

/** The workload `documents` runs the very code that the manual shows. */
const recipeOfDocuments: Plugin = {
  name: "recipe of documents",
  setup(bundler) {
    bundler.onResolve({ filter: /documents\/recipe\.js$/ }, () => ({
      path: "documents.ts",
      namespace: "manual",
    }));

    bundler.onLoad({ filter: /.*/, namespace: "manual" }, ({ path }) => {
      const block = codeBlocks("docs/recipes/yjs.md").find(({ text }) => text.startsWith(`// ${path}`));
      if (block === undefined) throw new Error(`the recipe has no ${path}`);

      return {
        contents: `import { convert } from "./convert.js";\n${block.text}`,
        loader: "ts",
        resolveDir: join(root, "test/checker/node/documents"),
      };
    });
  },
};

/**
 * Bundles the program of a node with a release and with the packages that it uses, so that a node starts with little CPU time.
 * Returns the path of the program.
 */
export async function bundleNode(release: string, folder: string): Promise<string> {
  const outdir = join(folder, release);

  await build({
    entryPoints: [join(root, "test/checker/node/main.ts")],
    outdir,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    platform: "node",
    format: "esm",
    // Bundled CommonJS packages load the modules of Node with `require`.
    banner: { js: 'const require = process.getBuiltinModule("node:module").createRequire(import.meta.url);' },
    plugins: [entriesOf(release), recipeOfDocuments],
    logLevel: "error",
  });

  return join(outdir, "main.mjs");
}

/** Loads `simurgh/client` of a release. */
export function loadClient(release: string): Promise<ClientModule> {
  if (release === currentRelease) return import("../../src/client-node.js");
  return loadReleasedProvider(release);
}

export type ProviderModule = ClientModule & typeof import("../../src/yjs-client.js");

/** Loads `simurgh/client` and `simurgh/yjs-client` of a release. */
export async function loadProvider(release: string): Promise<ProviderModule> {
  if (release !== currentRelease) return loadReleasedProvider(release);
  return { ...(await loadClient(release)), ...(await import("../../src/yjs-client.js")) };
}

/** The SQL that installs the outbox of a release. */
export async function outboxSqlOf(release: string): Promise<string> {
  const { installSql }: typeof import("../../src/postgres.js") =
    release === currentRelease ? await import("../../src/postgres.js") : await import(moduleOf(release));
  return installSql();
}
