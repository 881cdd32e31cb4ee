import { startProgram } from "../../support/program.js";
import { outboxSqlOf } from "../releases.js";
import type { Setup } from "../scene.js";
import { postgresOf } from "./postgres-server.js";
import { installed } from "./programs.js";

/** PostgreSQL with the outbox. */
export const postgres: Setup = {
  name: "postgres",
  role: "database",

  async start(stage) {
    const { plan } = stage;
    const { url, nodeUrl, crash } = await postgresOf(stage);

    /** As the guide does it: `simurgh postgres | psql`. */
    async function migrate(release: string): Promise<void> {
      const args = ["--quiet", "--set", "ON_ERROR_STOP=1", url];
      const psql = startProgram(installed("psql").path, args, {}, "/", await outboxSqlOf(release));

      const { code } = await psql.ended;
      if (code !== 0) throw new Error(`the installation of the outbox failed: ${psql.stderr}`);
    }

    await migrate(plan.deployFrom ?? plan.release);

    return {
      url,
      migrate,
      partsFor: async () => ({ outbox: { url: nodeUrl } }),
      restart: crash,
    };
  },
};
