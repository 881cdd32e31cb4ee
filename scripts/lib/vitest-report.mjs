/** Reads what the reporter `json` of Vitest writes. */
import { existsSync, readFileSync } from "node:fs";
import { relative } from "node:path";
import { addedLayers } from "./layers.mjs";

/**
 * @typedef {object} TestFile
 * @property {string} name its absolute path
 * @property {string} status
 * @property {readonly { fullName: string, status: string }[]} assertionResults
 */

/**
 * @typedef {object} Report
 * @property {number} passed
 * @property {number} failed
 * @property {number} skipped
 * @property {string[]} repeats a command for each failure
 */

/**
 * @param {string} path the file is missing if Vitest was ended
 * @param {NodeJS.ProcessEnv} env the variables of that run
 * @returns {Report}
 */
export function readReport(path, env) {
  /** @type {readonly TestFile[]} */
  const files = existsSync(path) ? JSON.parse(readFileSync(path, "utf8")).testResults : [];
  const statuses = files.flatMap(({ assertionResults }) => assertionResults.map(({ status }) => status));
  const count = (/** @type {string} */ wanted) => statuses.filter((status) => status === wanted).length;

  const prefix = ["SIMURGH_SEED", "SIMURGH_SLOW", "SIMURGH_THOROUGH"]
    .flatMap((name) => (env[name] === undefined ? [] : `${name}=${env[name]} `))
    .join("");
  const repeats = files.filter(({ status }) => status === "failed").flatMap(commandsOf);
  return {
    passed: count("passed"),
    failed: repeats.length,
    skipped: statuses.length - count("passed") - count("failed"),
    repeats: repeats.map((command) => prefix + command),
  };
}

/**
 * A file that cannot be loaded, or whose hook throws, has no failed test. It counts as one failure.
 *
 * @param {TestFile} file
 */
function commandsOf({ name, assertionResults }) {
  const path = relative(process.cwd(), name).replaceAll("\\", "/");
  const isAdded = addedLayers.some((layer) => path.startsWith(`test/${layer.name}/`));
  const ofFile = `${isAdded ? "npm run test:all" : "npm test"} -- ${path}`;

  const failed = assertionResults.filter(({ status }) => status === "failed");
  return failed.length === 0 ? [ofFile] : failed.map(({ fullName }) => `${ofFile} -t ${patternOf(fullName)}`);
}

/**
 * A regular expression for a title, as one word of a shell.
 *
 * @param {string} title
 */
function patternOf(title) {
  const pattern = title.replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&").replaceAll("\n", "\\n");
  return `'${pattern.replaceAll("'", "'\\''")}'`;
}
