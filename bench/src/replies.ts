/**
 * The gate for replies. Plain `ws` is no steady floor for them: its time goes into a system call for each reply, and ours into JSON, so
 * that ratio depends on the processor. The floor is the last release instead.
 */
import { cpSync } from "node:fs";
import { join } from "node:path";
import type { Contestant } from "./contestants.js";
import { buildRelease, LAST_RELEASE, ROOT } from "./last-release.js";
import { measureReplies, withPairs } from "./pair.js";
import { figure, table } from "./stats.js";

/** A slice takes only a fraction of a second, so single ones vary widely. */
const SLICES = 20;
const LEAST = 0.88;

/** Prints the ratio of the replies per CPU second to the release. Returns 1 if it is out of range, and otherwise 0. */
export async function missedReplies(): Promise<number> {
  // Inside the folder of the release, the same server imports that release.
  const release = buildRelease();
  cpSync(join(ROOT, "bench/dist"), join(release, "bench/dist"), { recursive: true });

  const ratio = await withPairs([serverIn(ROOT), serverIn(release)], async ([own, released]) => {
    if (own === undefined || released === undefined) throw new Error("a server has not started");

    await measureReplies([own, released], SLICES);
    return own.ratioTo(released, "ping+reply");
  });

  const holds = ratio >= LEAST;
  const row = ["ping+reply", figure(ratio), `>= ${LEAST}`, holds ? "ok" : "MISSED"];
  console.log(table([`replies, compared with ${LAST_RELEASE}`, "measured", "expected", ""], [row]));
  return holds ? 0 : 1;
}

function serverIn(folder: string): Contestant {
  return { name: folder, dialect: "simurgh", script: join(folder, "bench/dist/servers/simurgh.js") };
}
