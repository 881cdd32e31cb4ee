import type { Command } from "commander";
import { releaseClaim } from "../../rooms/storage/store-claim.js";
import { writeOut } from "../../system/output.js";
import { brokerUrl } from "../engine.js";
import { withExistingStore } from "../rooms/open-rooms.js";
import { type StoreOptions, withStoreOptions } from "./restored.js";

const help = `
It reads the store's address from the same variable as "simurgh node". It changes no rooms. On PostgreSQL,
it also releases the outbox in the same schema.

Example:
  DATABASE_URL=postgresql://… simurgh release-store --store postgres`;

export function addReleaseStore(program: Command): void {
  withStoreOptions(program.command("release-store"))
    .summary("hand a store over to a cluster with another secret")
    .description(
      "Makes a store forget its cluster, so that the next cluster to run it can claim it. Use it if the secret is lost, or on a copy of the database.",
    )
    .addHelpText("after", help)
    .action(releaseStore);
}

async function releaseStore(options: StoreOptions): Promise<void> {
  const { store: choice, prefix, schema } = options;

  if (choice === "postgres") {
    const { releaseOutbox } = await import("../../adapters/postgres/outbox/outbox-claim.js");
    if (await releaseOutbox({ url: brokerUrl(choice) || undefined, schema }))
      writeOut(`the outbox in the schema ${schema} is released\n`);
  }

  await withExistingStore(options, async ({ store, ids }) => {
    writeOut(
      (await releaseClaim(store, ids))
        ? `the store ${choice} is released: the next cluster with a secret claims it\n`
        : `no cluster has claimed the store ${choice} with the prefix ${prefix}\n`,
    );
  });
}
