import { readFileSync } from "node:fs";
import { isWindows } from "./windows.js";

/** Assumed limit if the system does not report one. */
const openFilesAssumed = 8_192;
/** Maximum number of files that are reserved for links, health checks, logs and libraries. */
const reserveMax = 256;

let known: number | undefined;

/**
 * Returns how many files this process may open for clients. Half of the system's limit, at most 256, is reserved for
 * health checks and links to other nodes.
 */
export function openFilesForClients(): number {
  known ??= openFilesMax();
  return known - Math.min(reserveMax, Math.floor(known / 2));
}

/** Node raises its soft limit to the hard limit at the start. */
function openFilesMax(): number {
  // Windows has no such limit for sockets, and its report can take seconds.
  if (isWindows) return Number.POSITIVE_INFINITY;

  return limitOnLinux() ?? reportedLimit();
}

/** Preferred to the report, which blocks on DNS lookups for the sockets of worker threads, even with `excludeNetwork`. */
function limitOnLinux(): number | undefined {
  try {
    const soft = /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1];
    return soft === undefined ? undefined : Number(soft);
  } catch {
    // Another system, or a sandbox.
    return undefined;
  }
}

function reportedLimit(): number {
  const reporter: typeof process.report & { excludeNetwork?: boolean } = process.report; // Newer than the types.
  const { excludeNetwork = false } = reporter;

  // Otherwise the report looks up the names of all connected addresses, which takes seconds if DNS does not answer.
  reporter.excludeNetwork = true;
  const report: { userLimits?: { open_files?: { soft?: unknown } } } = reporter.getReport();
  reporter.excludeNetwork = excludeNetwork;

  const soft = report.userLimits?.open_files?.soft;
  if (soft === "unlimited") return Number.POSITIVE_INFINITY;
  return typeof soft === "number" ? soft : openFilesAssumed;
}
