import { readFileSync } from "node:fs";
import Module, { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import { Worker } from "node:worker_threads";
import { ownFolder } from "../own-files.js";
import { loadFailed, noteTsxLoaded } from "./load-errors.js";

/** Loads `tsx` for an application in TypeScript, if its project has it. Rejects with `app_load_failed` if nothing can run it. */
export async function enableTypeScript(path: string): Promise<void> {
  if (process.versions.bun !== undefined || !/\.[cm]?tsx?$/.test(path)) return;

  const tsx = findTsx(path);
  const stripsTypes = Boolean(Reflect.get(process.features, "typescript"));
  if (tsx === undefined) {
    if (stripsTypes) return;
    throw loadFailed(
      `Node ${process.version} cannot run ${path}: run npm install tsx, or use Node 22.18 or newer`,
    );
  }

  // In a package without a type, Node detects ES modules. tsx would compile them to CommonJS, which has no top-level await.
  if (stripsTypes && !hasPackageType(path) && (await linksWithoutTsx(path))) return;

  await loadTsx(tsx);
}

/** For `require`, tsx compiles ES modules to CommonJS. The application would then have another copy of this package than the command. */
async function loadTsx(tsx: string): Promise<void> {
  const { extensions } = createRequire(tsx);
  const ofNode = extensions[".js"];

  await import(pathToFileURL(tsx).href);
  noteTsxLoaded();

  const ofTsx = extensions[".js"];
  extensions[".js"] = (module, file) => (file.startsWith(ownFolder) ? ofNode : ofTsx)(module, file);
}

function findTsx(path: string): string | undefined {
  try {
    return createRequire(path).resolve("tsx");
  } catch {
    return undefined;
  }
}

function hasPackageType(path: string): boolean {
  // The types are those of Node 20. Before 22.14, Node lacks this function, but strips types with a flag.
  const manifest: string | undefined = Reflect.get(Module, "findPackageJSON")?.(pathToFileURL(path));
  if (manifest === undefined) return false;

  // On Windows the path begins with `\\?\`, which `require` cannot resolve. Trimming removes a byte order mark.
  return JSON.parse(readFileSync(manifest, "utf8").trim()).type !== undefined;
}

/**
 * Whether Node can parse a module, and find all that it imports. None of its code runs: Node links all modules before it runs the
 * first, and that one exits. It takes a thread, because Node remembers the modules that have failed.
 */
function linksWithoutTsx(path: string): Promise<boolean> {
  const inline = (source: string) => new URL(`data:text/javascript,${encodeURIComponent(source)}`);
  const imports = [inline("process.exit(0)"), pathToFileURL(path)].map(
    (url) => `import ${JSON.stringify(url)};`,
  );

  return new Promise((resolve) => {
    // Without `stderr`, the warnings of Node would be printed twice.
    new Worker(inline(imports.join("")), { stderr: true })
      .on("error", () => resolve(false))
      .on("exit", (code) => resolve(code === 0));
  });
}
