import { pathToFileURL } from "node:url";
import type { AppEndpoint, NodeContext } from "../../endpoint/app-host.js";
import { type AppHost, type LoadedApp, setAppHost } from "../../endpoint/app-host.js";
import { appFrames, stackOf } from "../../shared/errors.js";
import { settlesWithin } from "../../shared/settles-within.js";
import { systemClock } from "../../system/clock.js";
import { flushReports, isUnderDev, keepReportsFromChildren } from "./import-reports.js";
import { ListenWait } from "./listen-wait.js";
import { describeError, explain, loadFailed } from "./load-errors.js";
import { enableTypeScript } from "./typescript.js";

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
  keepReportsFromChildren();
  await enableTypeScript(path);

  const wait = new ListenWait(path, context.logger);
  const program = new Promise<Program>((resolve, reject) => {
    const host: AppHost = {
      context,
      ...ofCommand,
      isDev: isUnderDev(),
      onAttach: wait.giveUp,
      takeOver(app) {
        host.takeOver = undefined;
        resolve({ ...app, watchStart: () => watchStart(finished, context) });
      },
    };
    setAppHost(host);

    const finished = create(path, host, wait);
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

  return program.finally(() => wait.end());
}

async function watchStart(finished: Promise<void>, { logger }: NodeContext): Promise<void> {
  await settlesWithin(systemClock, START_MS, finished);
  finished.catch((error) => logger.error("application failed", { error: stackOf(error) }));
}

/** Imports the module. If it has not called `listen`, calls its default export, or else waits for that call. */
async function create(path: string, host: AppHost, wait: ListenWait): Promise<void> {
  let module: { readonly default?: unknown };
  try {
    module = await import(pathToFileURL(path).href);
  } catch (cause) {
    throw loadFailed(`${path} threw an error during import: ${explain(cause)}`, cause);
  } finally {
    await flushReports();
  }

  if (host.takeOver === undefined) return;

  const app = defaultExportOf(module);
  if (!isApp(app)) return wait.begin();

  let endpoint: unknown;
  try {
    endpoint = await app(host.context);
  } catch (cause) {
    throw loadFailed(`the application threw an error: ${describeError(cause)}`, cause);
  }

  if (!isEndpoint(endpoint))
    throw loadFailed("the application must return an endpoint, or an object with listen, drain and stop");
  host.takeOver?.({ endpoint });
}

/** If the module was compiled to CommonJS, `import` returns all of its exports as the default one. */
function defaultExportOf({ default: exported }: { readonly default?: unknown }): unknown {
  const compiled: { readonly __esModule?: unknown; readonly default?: unknown } = Object(exported);
  return compiled.__esModule && typeof exported === "object" ? compiled.default : exported;
}

/** Classes and Express applications are functions too, but cannot be called with the settings of a node. */
function isApp(value: unknown): value is (node: NodeContext) => unknown {
  return typeof value === "function" && !("listen" in value) && !/^class\b/.test(String(value));
}

function isEndpoint(value: unknown): value is AppEndpoint {
  if (typeof value !== "object" || value === null) return false;
  return ["listen", "drain", "stop"].every((name) => typeof Reflect.get(value, name) === "function");
}
