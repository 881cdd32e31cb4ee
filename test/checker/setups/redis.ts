import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { startRedis } from "../../support/brokers/brokers.js";
import { lasting } from "../../support/lasting.js";
import type { Setup } from "../scene.js";
import { installed } from "./programs.js";

/** One Redis server. After a restart it has its last snapshot, or nothing, so clients may get `recovered: false`. */
export const redis: Setup = {
  name: "redis",
  role: "broker",

  async start({ network, journal, random, atEnd }) {
    const broker = await startRedis(installed("redis-server"));
    atEnd(() => broker.end());

    async function saveSnapshot(): Promise<void> {
      await promisify(execFile)(installed("redis-cli").path, ["-p", String(broker.port), "save"]);
      journal.note("Redis has saved a snapshot");
    }

    return {
      async partsFor(node) {
        return { redis: { port: await network.route({ from: node, to: "broker" }, broker.port) } };
      },

      async restart(downMs) {
        if (random.chance(0.75)) {
          await saveSnapshot();
          await lasting(random.between(0, 1_000));
        }

        const killedAtMs = Date.now();
        journal.note(`kill Redis for ${downMs} ms`);
        await broker.kill();
        await lasting(downMs);
        await broker.restart();
        journal.excuse("Redis restarted", killedAtMs);
      },
    };
  },
};
