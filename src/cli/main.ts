#!/usr/bin/env node
import { Command, CommanderError } from "commander";
import { SimurghError, stackOf } from "../shared/errors.js";
import { readSecret } from "../system/cluster-id.js";
import { flushOutput, writeErr } from "../system/output.js";
import { build } from "../system/process-metrics.js";
import { warnAboutStrayWhitespace } from "./stray-whitespace.js";
import { createPrinter } from "./support/printer.js";
import { limitYoungGeneration } from "./support/young-generation.js";

// First, because it may restart the process.
if (process.argv[2] === "node") limitYoungGeneration();

type AddCommand = (program: Command) => void;

/** In the order of the help. */
const commands: ReadonlyMap<string, () => Promise<AddCommand>> = new Map([
  ["dev", async () => (await import("./commands/dev.js")).addDev],
  ["up", async () => (await import("./commands/up.js")).addUp],
  ["node", async () => (await import("./commands/node.js")).addNode],
  ["nodes", async () => (await import("./commands/fleet.js")).addNodes],
  ["schema", async () => (await import("./commands/schema.js")).addSchema],
  ["postgres", async () => (await import("./commands/postgres.js")).addPostgres],
  ["restored", async () => (await import("./commands/restored.js")).addRestored],
  ["release-store", async () => (await import("./commands/release-store.js")).addReleaseStore],
  ["rooms", async () => (await import("./commands/rooms.js")).addRooms],
  ["drain", async () => (await import("./commands/fleet.js")).addDrain],
  ["deploy", async () => (await import("./commands/fleet.js")).addDeploy],
  ["scale", async () => (await import("./commands/fleet.js")).addScale],
]);

/** Servers continue if their output cannot be written. */
const isServer = ["up", "node"].includes(process.argv[2] ?? "");
/** How long the exit waits for a slow reader of the output. */
const flushMsMax = isServer ? 1_000 : Number.POSITIVE_INFINITY;

/** Exit code for an invalid command line. */
const usageError = 2;

/** Known before the command line is parsed, because its errors have this format, too. */
const isLogJson = /(^| )--log-format[= ]json( |$)/i.test(process.argv.slice(2).join(" "));

function printError(text: string): void {
  if (!isLogJson) writeErr(text);
  else if (text.trim() !== "") createPrinter("json").err(text.trim());
}

/** Commander repeats an invalid argument, which can be a URL with a password. */
function printUsageError(text: string): void {
  printError(text.replace(/:\/\/.*@/s, "://"));
}

/** The other commands work with any secret, so that an operator can still inspect a fleet, or export its rooms. */
const startingNodes = ["dev", "up", "node", "deploy"];

function checkInput(command: Command): void {
  // Throws for a short secret, before a port opens or a node starts.
  if (startingNodes.includes(command.name())) readSecret();
  warnAboutStrayWhitespace(command);
}

function report(error: unknown): number {
  // Commander has already printed the message.
  if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : usageError;

  const text = error instanceof SimurghError ? error.message : stackOf(error);
  printError(`simurgh: ${text}\n`);
  return 1;
}

let outputError: unknown;
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  // EPIPE: the reader has closed the pipe, for example `head`.
  if (!isServer && error.code !== "EPIPE") outputError = error;
});
process.stderr.on("error", () => {});

// Env files of Windows leave a carriage return at the end of each value. Secrets keep it: trimming one would split a running cluster.
for (const [name, value = ""] of Object.entries(process.env))
  if (/^SIMURGH_(?!(SECRET|ACCEPTED_SECRETS)$)/.test(name)) process.env[name] = value.replace(/\r$/, "");

const program = new Command("simurgh")
  .description("Phoenix Channels for TypeScript, built to scale out.")
  .version(build.version)
  // Descriptions are wrapped beside the options down to this width, also in a narrow terminal.
  .configureHelp({ minWidthToWrap: 20 })
  .configureOutput({ writeErr: printError, outputError: printUsageError })
  .showHelpAfterError("(add --help for the options)")
  .hook("preAction", (_program, command) => checkInput(command))
  .exitOverride();

// Only the given command is loaded, which makes the start faster. The help of the program lists all.
const given = commands.get(process.argv[2] ?? "");
for (const load of given ? [given] : commands.values()) (await load())(program);

try {
  await program.parseAsync();
} catch (error) {
  process.exitCode = report(error);
}

await flushOutput(flushMsMax);
if (outputError !== undefined) process.exitCode ||= report(outputError);
// Timers and sockets of the application would keep the process running.
process.exit();
