import { startProgram } from "../../support/program.js";
import { outboxSqlOf } from "../releases.js";
import type { Setup } from "../scene.js";
import { postgresOf } from "./postgres-server.js";
import { installed } from "./programs.js";

/** Makes the outbox send the messages of each transaction in reverse order. The checker must notice that. */
const reversingTrigger = `
create or replace function simurgh.on_commit() returns trigger language plpgsql as $$
begin
  insert into simurgh.committed (id)
  select id from simurgh.outbox
  where xmin = (select xmin from simurgh.outbox where id = new.id) and id not in (select id from simurgh.committed)
  order by id desc;
  return null;
end $$;`;

/** PostgreSQL with the outbox. */
export const postgres: Setup = {
  name: "postgres",
  role: "database",

  async start(stage) {
    const { plan } = stage;
    const { url, nodeUrl, crash } = await postgresOf(stage);

    /** As the guide does it: `simurgh postgres | psql`. */
    async function migrate(release: string): Promise<void> {
      const defect = plan.defects.includes("no-outbox-order") ? reversingTrigger : "";
      const sql = (await outboxSqlOf(release)) + defect;
      const args = ["--quiet", "--set", "ON_ERROR_STOP=1", url];
      const psql = startProgram(installed("psql").path, args, {}, "/", sql);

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
