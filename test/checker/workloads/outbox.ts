import pg from "pg";
import { lasting } from "../../support/lasting.js";
import { Prng } from "../../support/prng.js";
import type { Workload } from "../scene.js";
import { postgres } from "../setups/postgres.js";
import { Audience } from "./audience.js";
import type { Sent } from "./message-judge.js";

const writers = 3;

/** Writers that update the same rows, and broadcast in their transactions. A fifth of the transactions is rolled back. */
export const outbox: Workload = {
  name: "outbox",
  setups: [postgres],
  parts: { chat: {} },

  async start(scene) {
    const audience = await Audience.gather(scene);
    const random = new Prng(scene.plan.seed, "transactions");

    // A writer learns of a lost connection from its next query.
    const pool = new pg.Pool({ connectionString: scene.services.get("database")?.url });
    pool.on("error", () => {});
    pool.on("connect", (client) => client.on("error", () => {}));
    scene.atEnd(() => pool.end());

    await pool.query("create table versions (topic text primary key, version int not null default 0)");
    await pool.query("insert into versions (topic) select unnest($1::text[])", [audience.topics]);

    /** The version of the row gives the order of the commits. */
    async function broadcastPair(client: pg.PoolClient, topic: string): Promise<Sent[]> {
      const update = "update versions set version = version + 1 where topic = $1 returning version";
      const { rows } = await client.query(update, [topic]);
      const { version } = rows[0];

      // A version is used again after a rollback.
      const name = `${version}.${audience.sent.length}`;
      const common = {
        topic,
        sender: "the row",
        number: version,
        sentAtMs: Date.now(),
        outcome: "unknown",
      } as const;
      const kept: Sent = { ...common, id: `kept/${name}`, promise: "kept" };
      const plain: Sent = { ...common, id: `plain/${name}`, promise: "may repeat", follows: kept.id };
      audience.sent.push(kept, plain);

      const broadcasts = "select simurgh.broadcast($1, 'kept', $2), simurgh.broadcast($1, 'plain', $3)";
      await client.query(broadcasts, [topic, { id: kept.id }, { id: plain.id }]);
      return [kept, plain];
    }

    /** Returns undefined if the database has failed. The outcome of the messages then stays unknown. */
    async function transact(topic: string, end: "commit" | "rollback"): Promise<Sent[] | undefined> {
      let client: pg.PoolClient | undefined;
      try {
        client = await pool.connect();
        await client.query("begin");
        const pair = await broadcastPair(client, topic);
        await client.query(end);

        for (const message of pair) message.outcome = end === "commit" ? "acknowledged" : "rolled back";
        client.release();
        return pair;
      } catch (error) {
        client?.release(true);
        failures.add(String(error));
        return undefined;
      }
    }

    const failures = new Set<string>();
    let isWriting = true;

    async function write(): Promise<void> {
      while (isWriting) {
        await transact(random.pick(audience.topics) ?? "", random.chance(0.2) ? "rollback" : "commit");
        await lasting(random.between(0, scene.journal.isCriticalAt(Date.now()) ? 40 : 400));
      }
    }

    const writing = Promise.all(Array.from({ length: writers }, write));
    async function stopWriting(): Promise<void> {
      isWriting = false;
      await writing;
    }
    scene.atEnd(stopWriting);

    return {
      async finish() {
        await stopWriting();
        for (const failure of failures) scene.journal.note(`transactions have failed with ${failure}`);
        return audience.judge((topic) => transact(topic, "commit"));
      },
    };
  },
};
