import { startNats } from "../../support/brokers/brokers.js";
import { lasting } from "../../support/lasting.js";
import type { Setup } from "../scene.js";
import { installed } from "./programs.js";

/** One NATS server. It stores nothing, so its restart excuses nothing. */
export const nats: Setup = {
  name: "nats",
  role: "broker",

  async start({ network, journal, atEnd }) {
    const broker = await startNats(installed("nats-server"));
    atEnd(() => broker.end());

    return {
      async partsFor(node) {
        return { nats: { port: await network.route({ from: node, to: "broker" }, broker.port) } };
      },

      async restart(downMs) {
        journal.note(`kill NATS for ${downMs} ms`);
        await broker.kill();
        await lasting(downMs);
        await broker.restart();
      },
    };
  },
};
