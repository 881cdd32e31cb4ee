import { mkdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from "node:fs";

/** Throws if another process uses the folder. PGlite doesn't check, and would corrupt it. */
export function lockFolder(folder: string): void {
  const lock = `${folder}.lock`;

  // Throws if another process is taking the lock at this moment.
  mkdirSync(`${lock}.taking`);
  try {
    const pid = Number(readFileSync(lock, { encoding: "utf8", flag: "a+" }));
    const fix = `stop it, or delete ${lock} if it's another program`;
    if (isOtherProcess(pid)) throw new Error(`process ${pid} uses ${folder}: ${fix}`);

    writeFileSync(lock, String(process.pid));
  } finally {
    rmdirSync(`${lock}.taking`);
  }

  process.on("exit", () => rmSync(lock, { force: true }));
}

function isOtherProcess(pid: number): boolean {
  try {
    // Signal 0 only checks that the process exists.
    return pid > 0 && pid !== process.pid && process.kill(pid, 0);
  } catch (cause) {
    return Object(cause).code === "EPERM";
  }
}
