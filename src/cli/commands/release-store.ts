import type { Command } from "commander";
import { invalid } from "../../options/option-checks.js";
import { releaseClaim } from "../../rooms/storage/store-claim.js";
import { writeOut } from "../../system/output.js";
import { brokerUrl } from "../engine.js";
import { withExistingStore } from "../rooms/open-rooms.js";
import { storeFolder } from "../store.js";
import { type StoreOptions, withStoreOptions } from "./restored.js";

const help = `
It reads the store's address from the same variable as "simurgh node". It changes no rooms. On PostgreSQL,
it also releases the outbox, if that belongs to the same cluster.

Example:
  DATABASE_URL=postgresql://… simurgh release-store --store postgres`;

export function addReleaseStore(program: Command): void {
  withStoreOptions(program.command("release-store"))
    .summary("hand a store over to a cluster with another secret")
    .description(
      "Makes a store forget its cluster, so that the next cluster to run it can claim it. Use it if the secret is lost, or on a copy of the database.",
    )
    .option("--outbox", "release only the outbox, whichever cluster has claimed it")
    .addHelpText("after", help)
    .action(release);
}

async function release(options: StoreOptions & { readonly outbox?: boolean }): Promise<void> {
  const { store: choice, prefix, schema } = options;

  if (options.outbox) {
    if (choice !== "postgres") throw invalid("--outbox needs --store postgres");
    if (!(await releaseOutboxOf(undefined, schema)))
      writeOut(`no cluster has claimed an outbox in the schema ${schema}\n`);
    return;
  }

  await withExistingStore(options, async ({ store, ids }) => {
    const name = choice === "files" ? `in ${storeFolder()}` : `${choice} with the prefix ${prefix}`;
    const claim = await releaseClaim(store, ids);
    if (claim.length === 0) return writeOut(`no cluster has claimed the store ${name}\n`);

    writeOut(`the store ${name} is released: the next cluster with a secret claims it\n`);
    if (choice === "postgres") await releaseOutboxOf(claim, schema);
  });
}

async function releaseOutboxOf(of: readonly string[] | undefined, schema: string): Promise<boolean> {
  const { releaseOutbox } = await import("../../adapters/postgres/outbox/outbox-claim.js");
  const isReleased = await releaseOutbox({ url: brokerUrl("postgres") || undefined, schema, of });

  if (isReleased) writeOut(`the outbox in the schema ${schema} is released\n`);
  return isReleased;
}
