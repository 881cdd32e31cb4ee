// keep-fresh.ts
// npm install @tanstack/query-core
import type { QueryClient, QueryFilters } from "@tanstack/query-core";
import { connect } from "simurgh/client";
import type { App } from "./server.js";

const client = connect<App>("ws://localhost:4000/socket");

export async function keepFresh(queries: QueryClient, team: string) {
  async function refresh(filters: QueryFilters = {}) {
    // A running fetch may have read the old data, and invalidating alone
    // does not restart the first fetch of a query.
    await queries.cancelQueries(filters);
    await queries.invalidateQueries(filters);
  }

  const changes = client.channel(`changes:${team}`);
  changes.on("changed", ({ queryKey }) => refresh({ queryKey }));

  // The browser was offline for too long to learn what has changed.
  changes.onHistory(({ recovered }) => recovered || refresh());

  // Something may have changed between the first fetch and the join.
  await changes.join({ since: "" });
  await refresh();
}
