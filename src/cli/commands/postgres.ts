import type { Command } from "commander";
import { defaultSchema, installSql } from "../../adapters/postgres/install-sql.js";
import { writeOut } from "../../system/output.js";

export function addPostgres(program: Command): void {
  program
    .command("postgres")
    .summary("print the SQL for the engine, the store and the outbox in PostgreSQL")
    .description(
      "Prints the SQL for the engine, the store, and broadcasts from transactions. Run it as a migration of your database.",
    )
    .option("--schema <name>", "the schema for the tables and functions", defaultSchema)
    .action(({ schema }: { schema: string }) => writeOut(installSql({ schema })));
}
