import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

function folderOf(pid: number): string {
  return join(tmpdir(), `simurgh-bench-${pid}`);
}

/** A folder that the children of one process share. */
export function sharedFolder(name: string): string {
  return join(folderOf(process.ppid), name);
}

export function removeSharedFolders(): void {
  rmSync(folderOf(process.pid), { recursive: true, force: true });
}
