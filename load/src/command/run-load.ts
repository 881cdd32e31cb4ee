import { runPlan } from "../coordinator/load-run.js";
import { searchLimit } from "../coordinator/search.js";
import type { JoinAddress } from "../coordinator/worker-pool.js";
import { LoadError } from "../load-error.js";
import { htmlOf } from "../report/html/page.js";
import { ProgressView } from "../report/progress.js";
import type { LoadReport } from "../report/report.js";
import { grouped, summaryOf } from "../report/summary.js";
import { checkReportFile, standardOutput, writeReport } from "../report/write-report.js";
import { formatMs } from "../scenario/durations.js";
import type { LoadPlan } from "../scenario/plan.js";
import { joinAddress } from "./join-address.js";
import { keepAwake } from "./keep-awake.js";
import { type LoadFlags, planOf } from "./scenario-of-flags.js";
import { onStopSignals } from "./stop-signals.js";

/** Exit code after Ctrl-C, as in shells. */
const interrupted = 130;

/** Runs a scenario and prints the result. Resolves with the exit code. */
export async function runLoadCommand(file: string | undefined, flags: LoadFlags): Promise<number> {
  const warnings: string[] = [];
  const plan = await planOf(file, flags, warnings);
  const files = [flags.json, flags.html].filter((file) => file !== undefined);
  for (const target of files) await checkReportFile(target);
  const join = joinOf(flags);
  if (flags.workers + flags.remoteWorkers === 0) {
    throw new LoadError("no workers: set --workers or --remote-workers");
  }
  for (const warning of warnings) process.stderr.write(`warning: ${warning}\n`);
  process.stderr.write(`${intentOf(plan)}\n`);
  const abort = new AbortController();
  onStopSignals((signal, count) => {
    if (count > 1) process.exit(interrupted);
    process.stderr.write(`${signal}: ending the run early; send it again to stop without a report\n`);
    abort.abort();
  });
  const stopKeepAwake = flags.keepAwake ? keepAwake() : undefined;
  const report = await run(plan, flags, join, abort.signal).finally(stopKeepAwake);
  (files.includes(standardOutput) ? process.stderr : process.stdout).write(summaryOf(report));
  if (flags.json !== undefined) await writeReport(flags.json, `${JSON.stringify(report, undefined, 1)}\n`);
  if (flags.html !== undefined) await writeReport(flags.html, htmlOf(report));
  if (report.ended === "interrupted") return interrupted;
  return report.result.failedBecause.length === 0 ? 0 : 1;
}

/** What a run will do, as it was understood. */
function intentOf({ connections, publish, durationMs }: LoadPlan): string {
  const clients = `${grouped(connections)} ${connections === 1 ? "client" : "clients"}`;
  const messages = publish === null ? "without messages" : `with ${grouped(publish.rate)} messages/s`;
  return `${clients}, then ${formatMs(durationMs)} ${messages}`;
}

function run(
  plan: LoadPlan,
  flags: LoadFlags,
  join: JoinAddress | undefined,
  signal: AbortSignal,
): Promise<LoadReport> {
  const once = async (tried: LoadPlan) => {
    const view = new ProgressView(process.stderr, tried.connections, tried.durationMs);
    try {
      return await runPlan(tried, {
        workers: flags.workers,
        ...(join === undefined ? {} : { join }),
        signal,
        onListening: (port) =>
          process.stderr.write(`waiting for ${flags.remoteWorkers} workers at port ${port}\n`),
        onProgress: (progress) => view.show(progress),
        onEvent: (event) => view.event(event),
      });
    } finally {
      view.end();
    }
  };
  return plan.search === null ? once(plan) : searchLimit(plan, plan.search, once);
}

function joinOf({ listen, remoteWorkers }: LoadFlags): JoinAddress | undefined {
  if (listen === undefined && remoteWorkers === 0) return undefined;
  return { ...joinAddress(listen ?? "127.0.0.1:0"), workers: remoteWorkers };
}
