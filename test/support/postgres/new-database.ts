import { onTestFinished } from "vitest";
import { createDatabase } from "./postgres.js";

/** A database that is dropped at the end of the test. */
export async function newDatabase(sql?: string) {
  const database = await createDatabase(undefined, sql);
  onTestFinished(() => database.end());
  return database;
}
