import { appendFileSync } from "node:fs";
import { isWindows } from "../../src/system/windows.js";

/** Says why tests are skipped. The report of the run lists each reason once. */
export function noteSkip(reason: string): void {
  const notes = process.env.SIMURGH_SKIP_NOTES;
  if (notes === undefined) console.warn(`skipped: ${reason}`);
  else appendFileSync(notes, `${reason}\n`);
}

/** For `it.skipIf`, on a test that needs POSIX. */
export function onWindows(reason: string): boolean {
  if (isWindows) noteSkip(reason);
  return isWindows;
}

/** For `it.skipIf`, on a test of what only Windows has. */
export function outsideWindows(): boolean {
  if (!isWindows) noteSkip("the tests of named pipes and locked files need Windows");
  return !isWindows;
}

/** The reason for tests that fill a client's connection with one large message. */
export const TAKES_ANY_WRITE = "Windows accepts a first write of any size, even if the peer reads nothing";
