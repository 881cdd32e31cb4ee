/**
 * The `@example`s in `src`. Pages of the reference repeat them, because the generated API is missing on GitHub and in the package. Such a
 * block has `example=NAME` after its language. NAME is a function, or `Interface#member`.
 */
import { readdirSync, readFileSync } from "node:fs";
import { sep } from "node:path";

const root = new URL("../../", import.meta.url);

/** @typedef {{ name: string, path: string, line: number, code: string }} Example */

/** @param {string} folder */
const filesIn = (folder) =>
  readdirSync(new URL(folder, root), { recursive: true, encoding: "utf8" }).map(
    (path) => folder + path.replaceAll(sep, "/"),
  );

/**
 * @param {string} path
 * @returns {Example[]} each with the line at which its code begins
 */
function examplesOf(path) {
  const source = readFileSync(new URL(path, root), "utf8").replaceAll(/^ *\* ?/gm, "");

  return [...source.matchAll(/^@example\n```ts\n(.*?)^```$/gms)].map(({ index, 1: code = "" }) => {
    const before = source.slice(0, index);
    const [, exported, member] =
      /^\/\n(?:export (?:async )?\w+ (\w+)| +(?:readonly )?(\w+))/m.exec(source.slice(index)) ?? [];
    const [, owner] = [...before.matchAll(/^(?:export )?interface (\w+)/gm)].at(-1) ?? [];

    return { name: exported ?? `${owner}#${member}`, path, line: before.split("\n").length + 2, code };
  });
}

export function readExamples() {
  return filesIn("src/")
    .filter((path) => path.endsWith(".ts"))
    .flatMap(examplesOf);
}

/**
 * A page with the current code in each block that names an example. Throws unless exactly one example has that name.
 *
 * @param {string} page
 * @param {readonly Example[]} examples
 */
export function withExamples(page, examples) {
  return page.replaceAll(/^```ts example=(\S+)\n.*?^```$/gms, (_block, name) => {
    const [example, ...others] = examples.filter((one) => one.name === name);
    if (example === undefined || others.length > 0)
      throw new Error(`src must have exactly one @example of ${name}`);

    return `\`\`\`ts example=${name}\n${example.code}\`\`\``;
  });
}
