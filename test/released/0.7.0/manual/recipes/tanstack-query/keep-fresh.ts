// keep-fresh.ts
// npm install @tanstack/query-core
import type { QueryClient, QueryFilters } from "@tanstack/query-core";
import { connect } from "simurgh/client";
import type { App } from "./server.js";

const client = connect<App>("ws://localhost:4000/socket");

export async function keepFresh(queries: QueryClient, team: string) {
  async function refresh(filters: QueryFilters = {}) {
    // An in-flight fetch may have read stale data, and invalidating alone
    // doesn't restart a query's first fetch.
    await queries.cancelQueries(filters);
    await queries.invalidateQueries(filters);
  }

  const changes = client.channel(`changes:${team}`);
  changes.on("changed", ({ queryKey }) => refresh({ queryKey }));

  // The browser was offline too long to find out what changed.
  changes.onHistory(({ recovered }) => recovered || refresh());

  // Something may have changed between the first fetch and the join.
  await changes.join({ since: "" });
  await refresh();
}
