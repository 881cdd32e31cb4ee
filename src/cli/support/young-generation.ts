/**
 * V8 doubles its young generation while new objects survive, as those of new connections do. Node 24 lets it grow to 128 MB, which is
 * more than 10,000 clients need themselves. Only a flag at the start of a process can limit it.
 */
import { MIB, machineMemoryBytes } from "../../system/memory.js";

/** The size of each of its two halves, as in Node 22. With 8 MB, replies take 7 % longer. */
const limitFlag = "--max-semi-space-size=16";

/** With one of these flags, the user has chosen the size. */
const sizeFlags = /--(m(ax|in).semi.space|max.heap).size/;

/** Older versions of Node have this limit. */
const nodeVersionMin = 24;

/** With less memory, the limit of V8 may be lower, and the flag would raise it. */
const memoryBytesMin = 1_536 * MIB;

/** Node's flags for a process that runs a node: the given ones, and the limit if it saves memory. */
export function withYoungGenerationLimit(flags: readonly string[], nodeOptions = ""): readonly string[] {
  const { node, bun } = process.versions;
  const isRecentNode = bun === undefined && Number.parseInt(node, 10) >= nodeVersionMin;
  const isChosen = [...flags, nodeOptions].some((text) => sizeFlags.test(text));

  const needsLimit = isRecentNode && !isChosen && machineMemoryBytes() >= memoryBytesMin;
  return needsLimit ? [limitFlag, ...flags] : flags;
}

/** Limits the young generation of this process. If that takes a restart, the command begins again with the same process id. */
export function limitYoungGeneration(): void {
  const { execPath, execArgv, argv, env } = process;

  // Applications pass `execArgv` to worker threads, which refuse the flags of V8.
  process.execArgv = execArgv.filter((flag) => flag !== limitFlag);

  // A restart would run preloaded modules twice, and disconnect a debugger or a parent such as pm2.
  const isPlainStart = execArgv.length === 0 && !env.NODE_OPTIONS && process.send === undefined;
  const flags = withYoungGenerationLimit([]);
  if (!isPlainStart || flags.length === 0 || process.platform !== "linux") return;

  // The types are those of Node 20, which has no `execve`.
  Reflect.get(process, "execve")(execPath, [execPath, ...flags, ...argv.slice(1)], env);
}
