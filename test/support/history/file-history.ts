import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** A folder that is removed after the test. */
export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-history-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
  return folder;
}

/** The paths of all topics' files in a store, with their drafts. */
export function historyFiles(folder: string): string[] {
  return readdirSync(join(folder, "history"), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.startsWith("."))
    .map((entry) => join(entry.parentPath, entry.name));
}

/** Whether any file of the history has a message with this text. */
export function isOnDisk(folder: string, text: string): boolean {
  return historyFiles(folder).some((path) => readFileSync(path, "utf8").includes(btoa(text)));
}
