import { psql } from "../../support/postgres/postgres.js";
import type { Setup } from "../scene.js";
import { postgresOf } from "./postgres-server.js";

/** The application's own table of documents. */
export const documentsTable: Setup = {
  name: "postgres",
  role: "database",

  async start(stage) {
    const { url, nodeUrl, crash } = await postgresOf(stage);
    await psql(url, "create table documents (topic text primary key, content bytea not null)");

    return { url, partsFor: async () => ({ documents: { url: nodeUrl } }), restart: crash };
  },
};
