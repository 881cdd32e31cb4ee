import { isRefusedCommand } from "../connection/redis-errors.js";
import type { RedisLink } from "../connection/redis-link.js";

/** With these settings, Redis has each write on disk before it answers, and never evicts a key. */
const safeSettings = {
  appendonly: "yes",
  appendfsync: "always",
  "no-appendfsync-on-rewrite": "no",
  "maxmemory-policy": "noeviction",
};

/** Undefined if the server does not say. */
async function readSetting(link: RedisLink, name: string): Promise<string | undefined> {
  try {
    // A list of name and value, or a map, depending on the version of the protocol.
    const value = Object.values(Object(await link.command(["CONFIG", "GET", name]))).at(-1);
    return value === undefined ? undefined : String(value);
  } catch (cause) {
    if (isRefusedCommand(cause)) return undefined;
    throw cause;
  }
}

/** Why the server may forget what it has answered. Undefined if it is known not to. */
export async function dataLossRiskOf(link: RedisLink): Promise<string | undefined> {
  const wrong: string[] = [];

  for (const [name, safe] of Object.entries(safeSettings)) {
    const value = await readSetting(link, name);
    if (value === undefined)
      return "Redis does not respond to CONFIG GET, so it is not known to sync each write; allow this command";
    if (value !== safe) wrong.push(`${name} to ${safe}`);
  }

  return wrong.length === 0
    ? undefined
    : `Redis can lose writes that it has acknowledged; set ${wrong.join(", ")}`;
}
