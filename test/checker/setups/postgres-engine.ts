import type { Setup } from "../scene.js";
import { postgresOf } from "./postgres-server.js";

/** PostgreSQL as the broker. Its restart is a clean one, because that of the store crashes the same server. */
export const postgresEngine: Setup = {
  name: "postgres",
  role: "broker",

  async start(stage) {
    const server = await postgresOf(stage);

    return {
      partsFor: async (node) => ({
        "postgres-engine": { url: await server.urlThrough(stage.network, { from: node, to: "broker" }) },
      }),
      restart: server.restart,
      failOver: server.failOver,
    };
  },
};
