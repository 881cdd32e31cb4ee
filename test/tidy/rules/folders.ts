import type { Rule } from "../source-file.js";
import { importsOf, targetOf } from "./imports.js";

/**
 * The folders of `src`, from the top to the bottom. A file may import values from its own folder and from lower rows. Folders in one row
 * do not know each other. Types may come from anywhere: an interface lives with its feature.
 */
const rows: readonly (readonly string[])[] = [
  ["cli", "testing", "ai", "yjs"],
  ["client", "publisher", "endpoint"],
  ["dashboard"],
  ["http-api"],
  ["transports"],
  [
    "adapters/files",
    "adapters/memory",
    "adapters/mesh",
    "adapters/nats",
    "adapters/postgres",
    "adapters/redis",
  ],
  ["adapters/broker", "history/stored"],
  ["adapters/shared"],
  ["system"],
  ["sockets"],
  ["rooms"],
  ["auth", "cluster", "history", "presence"],
  ["channels"],
  ["limits"],
  ["metrics", "options"],
  ["channels/protocol"],
  ["shared"],
];

/** The innermost folder of `rows` that contains a file. */
function folderOf(path: string): string | undefined {
  const around = rows.flat().filter((folder) => path.startsWith(`src/${folder}/`));
  return around.sort().at(-1);
}

const rowOf = (folder: string) => rows.findIndex((row) => row.includes(folder));

const isEntry = (path: string) => /^src\/[^/]+$/.test(path);

function faultOf(from: string, target: string): string | undefined {
  if (!target.startsWith("src/")) return `${target} is outside of src`;

  const to = folderOf(target);
  const isAllowed = to !== undefined && (to === from || rowOf(to) > rowOf(from));
  return isAllowed ? undefined : `${from} must not import ${target}`;
}

/** Imports between the folders of `src` run one way. The entry points may import anything. */
export const folderImports: Rule = {
  name: "folder imports",
  applies: (path) => path.startsWith("src/") && !isEntry(path),
  check: (file) => {
    const from = folderOf(file.path);
    if (from === undefined) return [{ line: 1, what: "its folder has no row: add it here" }];

    return importsOf(file).flatMap(({ specifier, start, typeOnly }) => {
      if (typeOnly || !specifier.startsWith(".")) return [];

      const what = faultOf(from, targetOf(file.path, specifier));
      return what === undefined ? [] : [{ line: file.lineOf(start), what }];
    });
  },
};
