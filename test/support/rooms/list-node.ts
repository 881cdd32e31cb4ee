import type { RoomDetails } from "simurgh";
import { onTestFinished } from "vitest";
import { fixture, startProgram } from "../program.js";
import { moduleOf } from "../releases/releases.js";

interface ListNodeOptions {
  readonly version: string;
  readonly store: string;
  readonly address: string;
  /** The file that the list loads from. Saves wait while a file with `.locked` after its name exists. */
  readonly row?: string;
  /** How far the node's clock is ahead. */
  readonly shiftMs?: number;
}

/** Starts `test/fixtures/list-node.mjs`. */
export async function startListNode({ version, store, address, row = "", shiftMs = 0 }: ListNodeOptions) {
  const env = {
    RELEASE: moduleOf(version),
    STORE: store,
    ADDRESS: address,
    ROW: row,
    SHIFT_MS: `${shiftMs}`,
  };
  const program = startProgram(process.execPath, [fixture("list-node.mjs")], env);
  async function end(signal: NodeJS.Signals): Promise<void> {
    program.child.kill(signal);
    await program.ended;
  }
  onTestFinished(() => end("SIGKILL"));

  const port = (await program.line("listens")).split(" ")[1];
  const get = async (path: string) =>
    JSON.parse(await (await fetch(`http://127.0.0.1:${port}/${path}`)).text());

  return {
    program,
    end,
    call: (topic: string, action: string, text = ""): Promise<unknown> => get(`${topic}/${action}/${text}`),
    show: (topic: string): Promise<RoomDetails> => get(topic),
  };
}
