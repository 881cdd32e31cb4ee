/** A publication `for all tables` takes in new tables by itself, and a subscriber stops at the first row of a table that it lacks. */

export const publicationsSql = "select pubname from pg_publication where puballtables";

export const publishedWarning =
  "the new tables of Simurgh are published, which stops each subscriber that lacks them";

export function publishedFix(schema: string): string {
  return `also create them on each subscriber: npx simurgh postgres --schema ${schema} | psql SUBSCRIBER_URL`;
}
