import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Fleet, startFleet } from "../fleet/fleet.js";

/**
 * Starts the chat example on several nodes behind a free port, and waits until it is ready. It must be built. Its store is empty, and
 * `end` removes it.
 */
export async function startChat(args: readonly string[] = []): Promise<Fleet> {
  const storeFolder = mkdtempSync(join(tmpdir(), "simurgh-store-"));
  const env = { SIMURGH_STORE_FOLDER: storeFolder };
  const fleet = await startFleet(args, "../../examples/chat/dist/server.js", undefined, env);

  async function end(): Promise<void> {
    await fleet.end();
    rmSync(storeFolder, { recursive: true, force: true });
  }

  try {
    await fleet.up.line("ready ");
    return { ...fleet, end };
  } catch (error) {
    await end();
    throw error;
  }
}
