import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import type { AppEndpoint, NodeContext } from "../../endpoint/app-host.js";
import { type AppHost, type LoadedApp, setAppHost } from "../../endpoint/app-host.js";
import { appFrames, SimurghError, stackOf } from "../../shared/errors.js";
import { settlesWithin } from "../../shared/settles-within.js";
import { systemClock } from "../../system/clock.js";

/** A program that throws this soon after `listen` has not started. Later, it may be in an endless loop, and the node keeps its clients. */
const START_MS = 10_000;

interface Program extends LoadedApp {
  /** Call it when the endpoint listens. Rejects with `app_load_failed` if the rest of the program fails to start. */
  watchStart(): Promise<void>;
}

/**
 * Loads the module at an absolute path, and returns the endpoint for which it calls `listen`, or which its default export
 * creates. Rejects with `app_load_failed`.
 */
export async function loadApp(
  path: string,
  context: NodeContext,
  ofCommand?: Omit<AppHost, "context" | "takeOver">,
): Promise<Program> {
  await enableTypeScript(path);

  return new Promise((resolve, reject) => {
    const host: AppHost = {
      context,
      ...ofCommand,
      takeOver(app) {
        host.takeOver = undefined;
        resolve({ ...app, watchStart: () => watchStart(finished, context) });
      },
    };
    setAppHost(host);

    const finished = create(path, host);
    finished.catch((error) => {
      // After the call of `listen`, `watchStart` reports the error.
      if (host.takeOver === undefined) return;

      reject(error);
      // Node tells the file and line of a syntax error only if nothing catches it. Errors of invalid JSON have a place already.
      const { cause } = error;
      if (cause instanceof SyntaxError && !appFrames(cause).length)
        setImmediate(() => {
          throw cause;
        });
    });
  });
}

async function watchStart(finished: Promise<void>, { logger }: NodeContext): Promise<void> {
  await settlesWithin(systemClock, START_MS, finished);
  finished.catch((error) => logger.error("application failed", { error: stackOf(error) }));
}

/** Imports the module. Calls its default export if it has not called `listen`. */
async function create(path: string, host: AppHost): Promise<void> {
  let module: { readonly default?: unknown };
  try {
    module = await import(pathToFileURL(path).href);
  } catch (cause) {
    throw failed(`${path} threw an error during import: ${text(cause)}${fixOf(cause)}`, cause);
  }

  if (host.takeOver === undefined) return;
  if (typeof module.default !== "function") throw failed(`${path} starts no endpoint: ${useListen}`);

  let endpoint: unknown;
  try {
    endpoint = await module.default(host.context);
  } catch (cause) {
    throw failed(`the application threw an error: ${text(cause)}`, cause);
  }

  if (!isEndpoint(endpoint))
    throw failed("the application must return an endpoint, or an object with listen, drain and stop");
  host.takeOver?.({ endpoint });
}

const useListen = `add "await endpoint.listen({ port: 4000 })".
Instead of "endpoint.attach(server)", pass the request listener: createEndpoint({ http: expressApp, … }).`;

const useTsx = 'Set NODE_OPTIONS="--import tsx" after npm install tsx';

/** What to do about an error during import, if that is known. */
function fixOf(cause: unknown): string {
  const { code, message }: { readonly code?: unknown; readonly message?: unknown } = Object(cause);
  if (code === "ERR_UNKNOWN_FILE_EXTENSION") return `\n${useTsx}, or use Node 22.18 or newer.`;
  if (/ outside a module|"cjs" output format/.test(String(message)))
    return "\nMake the package an ES module: npm pkg set type=module";

  // Not the path aliases of tsconfig.json, such as `@/room` or `~/room`.
  const [, missing] = /^Cannot find package '((@\w[^/']*\/)?\w[^']*)'/.exec(String(message)) ?? [];
  if (missing !== undefined) return `\nInstall it: npm install ${missing}`;

  const isTypeScript = /imported from .*\.[cm]?tsx?$/.test(String(message));
  return isTypeScript || code === "ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX"
    ? `\n${useTsx}: Node alone supports no path aliases, no enums and no imports without ".ts".`
    : "";
}

/** Loads `tsx` from the project of the application, if this version of Node does not run TypeScript. */
async function enableTypeScript(path: string): Promise<void> {
  const isSupported = Reflect.get(process.features, "typescript") || process.versions.bun !== undefined;
  if (isSupported || !/\.[cm]?tsx?$/.test(path)) return;

  let tsx: string;
  try {
    tsx = createRequire(path).resolve("tsx");
  } catch {
    throw failed(`Node ${process.version} does not run ${path}: npm install tsx, or use Node 22.18 or newer`);
  }

  await import(pathToFileURL(tsx).href);
}

const failed = (message: string, cause?: unknown) =>
  new SimurghError("app_load_failed", message, cause === undefined ? {} : { cause });

function isEndpoint(value: unknown): value is AppEndpoint {
  if (typeof value !== "object" || value === null) return false;
  return ["listen", "drain", "stop"].every((name) => typeof Reflect.get(value, name) === "function");
}

/** An error of the application, and its first place there. */
function text(error: unknown): string {
  const { errors: [first = error] = [] }: { readonly errors?: readonly unknown[] } = Object(error);
  const { message, position }: Partial<BunSyntaxError> = Object(first);
  if (position) return `${message}\n    at ${position.file}:${position.line}:${position.column}`;
  return error instanceof Error ? [error.message, ...appFrames(error).slice(0, 1)].join("\n") : String(error);
}

/** It has no stack. */
interface BunSyntaxError {
  readonly message: string;
  readonly position: { readonly file: string; readonly line: number; readonly column: number };
}
