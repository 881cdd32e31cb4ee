import { Command } from "commander";
import { serveWorker } from "../worker/serve-worker.js";
import { joinAddress, secretVariable } from "./join-address.js";

const help = `
Start the run with --listen and --remote-workers, then one worker per core on each other machine. All processes need the
same secret of at least 16 bytes in ${secretVariable}. A worker exits after one run.

  export ${secretVariable}=$(openssl rand -base64 32)
  phoenix-load scenario.mjs --workers 0 --listen 10.0.0.5:4700 --remote-workers 4
  phoenix-load worker --join 10.0.0.5:4700`;

/** `phoenix-load worker`. */
export function workerCommand(onExitCode: (code: number) => void): Command {
  return new Command("worker")
    .summary("join a run that was started on another machine")
    .description("Opens connections and sends messages for a run that was started on another machine.")
    .requiredOption("--join <host:port>", "the --listen address on the other machine")
    .addHelpText("after", help)
    .exitOverride()
    .action(async ({ join }: { readonly join: string }) => {
      const fault = await serveWorker({ ...joinAddress(join), isLocal: false });
      if (fault !== undefined) process.stderr.write(`phoenix-load: connection to the run lost: ${fault}\n`);
      onExitCode(fault === undefined ? 0 : 1);
    });
}
