import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { removeFleetFolder } from "../../../src/cli/control/folder.js";
import { freePort } from "../http.js";
import { type Fleet, startFleet } from "./fleet.js";

export interface ExampleFleet extends Fleet {
  readonly healthPort: number;
  readonly storeFolder: string;
}

/** Starts an application of `examples` with an empty store, which `end` removes. Does not wait until it is ready. */
export async function startExample(
  name: string,
  nodes: number,
  env: NodeJS.ProcessEnv,
): Promise<ExampleFleet> {
  const storeFolder = mkdtempSync(join(tmpdir(), "simurgh-store-"));
  const healthPort = await freePort();

  const args = ["--nodes", String(nodes), "--balancer", "embedded", "--health-port", String(healthPort)];
  const app = `../../examples/${name}/dist/server.js`;
  const fleet = await startFleet(args, app, undefined, { ...env, SIMURGH_STORE_FOLDER: storeFolder });

  async function end(): Promise<void> {
    await fleet.end();
    // On Windows the fleet was killed, so its nodes end a moment later, and its folder is left.
    rmSync(storeFolder, { recursive: true, force: true, maxRetries: 10 });
    await removeFleetFolder(fleet.port);
  }
  return { ...fleet, healthPort, storeFolder, end };
}
