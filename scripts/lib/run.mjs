import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Windows has no process groups to signal. There, the children of a Node process end with it. */
const hasGroups = process.platform !== "win32";

/** The commands that are running. An interrupt stops them. */
const running = new Set();

/** How long the output of an exited command can stay open. A background process can hold it. */
const closeLimitMs = 2_000;

for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM"])) {
  process.on(signal, () => {
    for (const child of running) killGroup(child);
    process.exit(130);
  });
}

/**
 * @typedef {object} Outcome
 * @property {number} code exit code; 124 after a timeout
 * @property {string} output standard output and standard error, in the order of arrival
 */

/**
 * Runs a command without input in a separate process group, and kills the remaining processes of the group.
 *
 * @param {string} command
 * @param {readonly string[]} args
 * @param {{ env?: NodeJS.ProcessEnv, limitMs?: number, echo?: boolean }} [options] `echo`: also prints the output as it arrives
 * @returns {Promise<Outcome>}
 */
export function run(command, args, { env = process.env, limitMs = 900_000, echo = false } = {}) {
  return new Promise((resolve) => {
    const child = spawn(command, args, { env, stdio: ["ignore", "pipe", "pipe"], detached: hasGroups });

    /** @type {Buffer[]} */
    const chunks = [];
    let timedOut = false;
    running.add(child);
    const timer = setTimeout(() => {
      timedOut = true;
      killGroup(child);
    }, limitMs);

    let done = false;
    const finish = (/** @type {number} */ code, extra = "") => {
      if (done) return;
      done = true;
      clearTimeout(timer);
      running.delete(child);
      child.stdout.destroy();
      child.stderr.destroy();
      resolve({ code, output: Buffer.concat(chunks).toString() + extra });
    };

    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (chunk) => {
        chunks.push(chunk);
        if (echo) process.stdout.write(chunk);
      });
    }
    child.on("error", (error) => finish(127, `${command}: ${error.message}\n`));
    child.on("exit", (code) => {
      // Background processes would keep the output open. The last output is received before "close".
      killGroup(child);
      const report = () =>
        timedOut
          ? finish(124, `\ntimed out after ${limitMs / 1000} s: ${command} ${args.join(" ")}\n`)
          : finish(code ?? 1);
      child.on("close", report);
      setTimeout(report, closeLimitMs).unref();
    });
  });
}

/**
 * Runs a command. Resolves with its output, or throws it if the command fails.
 *
 * @param {string} command
 * @param {readonly string[]} args
 */
export async function runOrThrow(command, args) {
  const { code, output } = await run(command, args);
  if (code !== 0) throw new Error(`${command} ${args.join(" ")} failed:\n${output.trimEnd()}`);
  return output;
}

/**
 * The script behind a command of an installed package, for Node to run. On Windows, the commands in `node_modules/.bin` need a shell.
 *
 * @param {string} name of the package
 * @param {string} command
 */
export function scriptOf(name, command) {
  const folder = join("node_modules", name);
  return join(folder, JSON.parse(readFileSync(join(folder, "package.json"), "utf8")).bin[command]);
}

/** @param {import("node:child_process").ChildProcess} child */
function killGroup(child) {
  if (child.pid === undefined) return;
  try {
    if (hasGroups) process.kill(-child.pid, "SIGKILL");
    else child.kill("SIGKILL");
  } catch {
    // The group has no processes left.
  }
}
