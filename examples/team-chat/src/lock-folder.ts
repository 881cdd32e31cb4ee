import { readFileSync, rmSync, writeFileSync } from "node:fs";

/** Throws if another process uses the folder. PGlite doesn't check, and would corrupt it. */
export function lockFolder(folder: string): void {
  const lock = `${folder}.lock`;

  try {
    writeFileSync(lock, String(process.pid), { flag: "wx" });
  } catch (cause) {
    const pid = Number(readFileSync(lock, "utf8"));
    if (isRunning(pid)) {
      const fix = `stop it, or delete ${lock} if it's another program`;
      throw new Error(`process ${pid} uses ${folder}: ${fix}`, { cause });
    }

    // Its owner was killed.
    writeFileSync(lock, String(process.pid));
  }
  process.on("exit", () => rmSync(lock, { force: true }));
}

function isRunning(pid: number): boolean {
  try {
    // Signal 0 only checks that the process exists.
    return pid !== process.pid && process.kill(pid, 0);
  } catch {
    return false;
  }
}
