import { SimurghError } from "../../../shared/errors.js";
import type { RedisClient } from "./redis-client.js";
import { redisPackage } from "./redis-package.js";

/** The server copies or watches another one: what is published there does not reach the clients of its primary. */
export class ReplicaError extends SimurghError {
  /** `host:port` of the primary. Undefined if this node may not ask for it. */
  readonly primary: string | undefined;

  constructor(where: string, primary: string | undefined) {
    super(
      "engine_unreachable",
      `${where} is not the primary${primary === undefined ? "" : `, but ${primary}`}`,
    );
    this.primary = primary;
  }
}

/** The answer to a command. Empty for an error reply, because old servers and restricted users lack some commands. */
async function ask(client: RedisClient, ...command: string[]): Promise<readonly unknown[]> {
  try {
    const typeMapping = { [redisPackage.RESP_TYPES.MAP]: Array };
    const answer = await client.sendCommand<unknown>(command, { typeMapping });
    return Array.isArray(answer) ? answer : [];
  } catch (error) {
    if (error instanceof redisPackage.ErrorReply) return [];
    throw error;
  }
}

/**
 * Whether the server is a replica or a Sentinel. Replicas of a Redis Cluster do not count, because all its servers exchange
 * messages. It also shows that the server answers: `HELLO` is allowed to every user.
 */
export async function isReplica(client: RedisClient): Promise<boolean> {
  const fields = await ask(client, "HELLO");
  const field = (name: string) => fields[fields.indexOf(name) + 1];
  return field("mode") === "sentinel" || (field("role") === "replica" && field("mode") !== "cluster");
}

/** The address of the primary that a replica copies or that a Sentinel watches, as `host:port`. */
export async function primaryOf(client: RedisClient): Promise<string | undefined> {
  const [kind, ...details] = await ask(client, "ROLE");
  // A Sentinel answers with the names of its primaries. If there are several, this node cannot know which one is meant.
  const watched = kind === "sentinel" ? details.flat() : [];
  const address =
    watched.length === 1
      ? await ask(client, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", String(watched[0]))
      : details;
  if (address.length < 2) return undefined;

  const [host, port] = address.map(String);
  return host?.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
