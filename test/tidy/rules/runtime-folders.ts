import { posix } from "node:path";
import type { Rule } from "../source-file.js";
import { importsOf } from "./imports.js";

/**
 * The folders and files of `src/runtime`, from the bottom to the top. A module may import those of its own group and those of lower
 * levels, also as types. Groups of one level do not know each other. docs/architecture.md has the same table.
 */
export const runtimeLevels: readonly (readonly (readonly string[])[])[] = [
  [
    [
      "counters.ts",
      "engine-secrets.ts",
      "errors.ts",
      "http-answer.ts",
      "internal-events.ts",
      "load-package.ts",
      "result.ts",
      "pacer.ts",
      "pause.ts",
      "settles-within.ts",
      "throttled-logger.ts",
      "tracing.ts",
    ],
  ],
  [["discovery"], ["metrics"], ["options"]],
  [["limits"]],
  [["delivery"]],
  [["session"]],
  [["auth"], ["fleet"], ["history"], ["presence"]],
  [["rooms"]],
  [["handshake", "mount.ts", "mount-options.ts", "mount-path.ts", "socket-definition.ts"]],
  [["longpoll"]],
  [
    [
      "endpoint.ts",
      "endpoint-metrics.ts",
      "clients-behind.ts",
      "event-collisions.ts",
      "open-stores.ts",
      "outbox-host.ts",
    ],
  ],
];

const RUNTIME = "src/runtime/";

/** The folder of a module of the runtime, or its name if it is in none. */
function moduleOf(path: string): string {
  const [name = ""] = path.slice(RUNTIME.length).split("/");
  return name.replace(/\.js$/, ".ts");
}

function levelOf(module: string): number {
  return runtimeLevels.findIndex((groups) => groups.flat().includes(module));
}

function mayImport(from: string, to: string): boolean {
  const isSameGroup = runtimeLevels.flat().some((group) => group.includes(from) && group.includes(to));
  return isSameGroup || levelOf(to) < levelOf(from);
}

const ROOMS = `${RUNTIME}rooms/`;

/** What each folder of `rooms` may import of the rest. */
const sharedInRooms = ["failures.ts", "operations.ts", "room-context.ts", "limits"];
const knownInRooms: Readonly<Record<string, readonly string[]>> = {
  limits: [],
  commit: sharedInRooms,
  store: [...sharedInRooms, "commit"],
  tasks: [...sharedInRooms, "commit"],
  cluster: [...sharedInRooms, "commit"],
  members: [...sharedInRooms, "commit", "cluster", "store", "due-work.ts", "room-host.ts", "room-routes.ts"],
  admin: [...sharedInRooms, "commit", "cluster", "store", "room-host.ts"],
  clients: [...sharedInRooms, "commit", "room-host.ts"],
};

function faultWithinRooms(path: string, target: string): string | undefined {
  if (!path.startsWith(ROOMS) || !target.startsWith(ROOMS)) return undefined;

  const [from = "", to = ""] = [path, target].map((one) => moduleOf(RUNTIME + one.slice(ROOMS.length)));
  const isAllowed = from === to || (knownInRooms[from]?.includes(to) ?? true);
  return isAllowed ? undefined : `rooms/${from} must not import rooms/${to}`;
}

/** Imports within `src/runtime` run one way. */
export const runtimeImports: Rule = {
  name: "runtime imports",
  applies: (path) => path.startsWith(RUNTIME),
  check: (file) => {
    const from = moduleOf(file.path);
    if (levelOf(from) < 0) return [{ line: 1, what: `${from} has no level: add it to runtimeLevels` }];

    return importsOf(file).flatMap(({ specifier, start }) => {
      const target = posix.join(posix.dirname(file.path), specifier);
      if (!specifier.startsWith(".") || !target.startsWith(RUNTIME)) return [];

      const fault = faultWithinRooms(file.path, target);
      if (fault !== undefined) return [{ line: file.lineOf(start), what: fault }];

      const to = moduleOf(target);
      return mayImport(from, to) ? [] : [{ line: file.lineOf(start), what: `${from} must not import ${to}` }];
    });
  },
};
