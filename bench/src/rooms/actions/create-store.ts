import type { Store } from "simurgh";

/** A store of the version whose module is `entry`. `place` is a schema, a prefix or a folder. */
export async function createStore(
  entry: string,
  storeName: string,
  url: string,
  place: string,
): Promise<Store> {
  const simurgh: typeof import("simurgh") = await import(entry);

  // The bundle of a release has all entries in one module.
  const entryOf = (name: string) =>
    entry === "simurgh" ? `simurgh/${name}` : entry.replace(/dist\/index\.js$/, `dist/${name}.js`);

  switch (storeName) {
    case "postgres": {
      const { postgresStore }: typeof import("simurgh/postgres") = await import(entryOf("postgres"));
      return postgresStore({ url, schema: place, createTables: true });
    }
    case "redis": {
      const { redisStore }: typeof import("simurgh/redis") = await import(entryOf("redis"));
      return redisStore({ url, prefix: place });
    }
    case "nats": {
      const { natsStore }: typeof import("simurgh/nats") = await import(entryOf("nats"));
      return natsStore({ servers: url, prefix: place });
    }
    case "files":
      return simurgh.fileStore({ folder: place });
    default:
      return simurgh.memoryStore();
  }
}
