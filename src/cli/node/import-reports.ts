/**
 * How `simurgh dev` learns what its node imports. It uses the reports on which `node --watch` is built: they cover `import` and
 * `require` with any loader. Except on Node 22, they name an ES module before it is parsed.
 */
import { createRequire } from "node:module";
import { isAbsolute } from "node:path";
import { fileURLToPath } from "node:url";

const variable = "WATCH_REPORT_DEPENDENCIES";
const ofDev = "simurgh";

/** With this environment, Node sends the reports through its IPC channel. */
export const reportingEnv = { [variable]: ofDev };

/** Whether `simurgh dev` has started this process. */
export function isUnderDev(): boolean {
  return process.env[variable] === ofDev;
}

/** The paths in a report. Other messages have none. */
export function importedFiles(message: unknown): string[] {
  const { "watch:import": imported, "watch:require": required } = Object(message);
  const names = [imported, required].flat().filter((name) => typeof name === "string");

  return names.map((name) => (name.startsWith("file:") ? fileURLToPath(name) : name)).filter(isAbsolute);
}

/** Hides the variable from the child processes and threads of the application, which would send their reports to the application. */
export function keepReportsFromChildren(): void {
  if (!isUnderDev()) return;

  // Node reads it for each import, but passes on only what is enumerable. `process.env` itself refuses such properties.
  delete process.env[variable];
  const hidden = Object.create(Object.getPrototypeOf(process.env), { [variable]: { value: ofDev } });
  Object.setPrototypeOf(process.env, hidden);
}

/** Resolves when the reports so far are sent. A node that fails would otherwise exit before it has named the faulty file. */
export async function flushReports(): Promise<void> {
  if (!isUnderDev() || !process.connected) return;

  // Bun sends no reports, but its cache of `require` also lists the ES modules that it has loaded.
  const files = process.versions.bun === undefined ? [] : Object.keys(createRequire(import.meta.url).cache);
  await new Promise((sent) => process.send?.({ "watch:require": files }, undefined, {}, sent));
}
