import { type Command, Option } from "commander";
import { otherOwnerOf } from "../../adapters/files/permissions.js";
import { defaultSchema } from "../../adapters/postgres/install-sql.js";
import { writeOut } from "../../system/output.js";
import { variables } from "../fleet/messages.js";
import { prefixOption, withVariable } from "../options.js";
import { createStore, type StoreChoice, storeChoices, storeFolder } from "../store.js";

export interface StoreOptions {
  readonly store: StoreChoice;
  readonly prefix: string;
  readonly schema: string;
}

const help = `
It reads the store's address from the same variable as "simurgh node".

Example:
  DATABASE_URL=postgresql://… simurgh restored --store postgres`;

/** The options of a command that opens the store of the nodes. */
export function withStoreOptions(command: Command): Command {
  const lasting = storeChoices.filter((choice) => choice !== "memory");
  const store = new Option("--store <store>", "the kind of store").choices(lasting).makeOptionMandatory();

  return command
    .addOption(withVariable(store, variables.store))
    .addOption(prefixOption())
    .option("--schema <name>", "the PostgreSQL schema that contains the tables", defaultSchema);
}

export function addRestored(program: Command): void {
  withStoreOptions(program.command("restored"))
    .summary("record that a store was restored from a backup")
    .description(
      "Records that a store was restored from a backup. The nodes then tell their clients that rooms and history may have gone back in time. All tokens issued until now are revoked, because the backup lacks the later revocations.",
    )
    .addHelpText("after", help)
    .action(async ({ store: choice, prefix, schema }: StoreOptions) => {
      const restored = await createStore(choice, { prefix, schema, createTables: false });
      if (choice === "files") becomeOwnerOf(storeFolder());

      await restored.markRestored?.();
      writeOut(`restore recorded in the store ${choice}: the nodes will tell their clients\n`);
      writeOut(
        "all tokens issued until now are revoked, and so are tokens without an issue time: users need new ones\n",
      );
    });
}

/** Backups are usually restored by root, but the nodes must be able to change the files that this command leaves. */
function becomeOwnerOf(folder: string): void {
  const owner = otherOwnerOf(folder);
  if (owner === undefined) return;

  process.setegid?.(owner.gid);
  process.seteuid?.(owner.uid);
}
