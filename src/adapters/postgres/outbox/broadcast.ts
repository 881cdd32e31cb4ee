import type { EventOf, PayloadOf } from "../../../channels/channel-contract.js";
import { toObjectJson } from "../../../channels/delivery/payload.js";
import { refuseExtra } from "../../../options/option-checks.js";
import { SimurghError } from "../../../shared/errors.js";
import { readSchema, type SchemaOptions } from "../install-sql.js";

/** A transaction, as a library passes it to the application. A client or a pool works as well. */
export type Transaction =
  /** pg, Neon, TypeORM */
  | { query(text: string, values: string[]): PromiseLike<unknown> }
  /** postgres */
  | { unsafe(text: string, values: string[]): PromiseLike<unknown> }
  /** Prisma */
  | { $executeRawUnsafe(text: string, ...values: string[]): PromiseLike<unknown> }
  /** Knex */
  | { raw(text: string, values: string[]): PromiseLike<unknown> }
  /** Kysely */
  | { executeQuery(query: never): PromiseLike<unknown> }
  /** Drizzle */
  | { execute(text: string): PromiseLike<unknown> };

function literal(text: string): string {
  return `E'${text.replace(/[\\']/g, (char) => char + char)}'`;
}

/** Unpaired surrogates in JSON text. PostgreSQL refuses them, and stores U+FFFD if they are in a text column. */
const surrogates = /(?<!\\)((?:\\\\)*)\\ud[89a-f][0-9a-f]{2}/g;

function toDatabaseJson(payload: unknown): string {
  const fault = "a broadcast from a transaction accepts a JSON object, not bytes";
  if (payload instanceof Uint8Array) throw new SimurghError("payload_not_object", fault);
  return toObjectJson(payload).replace(surrogates, "$1\\ufffd");
}

/** Some clients are functions, and some have other things than methods under these names. */
function hasMethod<Name extends string>(
  tx: unknown,
  name: Name,
): tx is Extract<Transaction, Record<Name, unknown>> {
  return typeof Object(tx)[name] === "function";
}

/** Runs the SQL function with the method that the library has for it. Returns what that method returns. */
function callFunction(tx: Transaction, schema: string, values: string[]): unknown {
  const select = `select ${schema}.broadcast`;
  const text = `${select}($1, $2, $3::text::jsonb)`;

  // The order matters, because some clients have several of these methods: Neon's `unsafe` only builds a part of a statement.
  if (hasMethod(tx, "$executeRawUnsafe")) return tx.$executeRawUnsafe(text, ...values);
  if (hasMethod(tx, "executeQuery")) {
    const query = { kind: "RawNode", sqlFragments: [text], parameters: [] };
    // The type of a compiled query belongs to Kysely, which is not installed everywhere.
    return tx.executeQuery({
      sql: text,
      parameters: values,
      query,
      queryId: { queryId: "simurgh" },
    } as never);
  }
  if (hasMethod(tx, "raw")) return tx.raw(`${select}(?, ?, ?::text::jsonb)`, values);
  if (hasMethod(tx, "execute")) return tx.execute(`${select}(${values.map(literal).join()}::jsonb)`);
  if (hasMethod(tx, "query")) return tx.query(text, values);
  if (hasMethod(tx, "unsafe")) return tx.unsafe(text, values);
  return undefined;
}

async function send(
  tx: Transaction,
  schema: string,
  topic: string,
  event: string,
  payload: unknown,
): Promise<void> {
  const result = callFunction(tx, schema, [topic, event, toDatabaseJson(payload)]);

  // A method that returns no promise has built SQL, but has not run it.
  if (typeof Object(result).then !== "function") {
    const fix = `run "select ${schema}.broadcast(topic, event, payload)" with it instead`;
    throw new SimurghError(
      "transaction_unknown",
      `broadcast does not recognize this database client: ${fix}`,
    );
  }

  await result;
}

type Channels<App> = App extends { readonly types?: infer Types } ? NonNullable<Types> : never;

/** `broadcast` with the types of an application. */
export type TypedTransactionBroadcast<App> = <
  Topic extends string,
  Event extends EventOf<Channels<App>, Topic>,
>(
  tx: Transaction,
  topic: Topic,
  event: Event,
  payload: Exclude<PayloadOf<Channels<App>, Topic, Event>, Uint8Array>,
) => Promise<void>;

/**
 * Returns `broadcast` with the types of your sockets, or for another schema.
 *
 * @example
 * ```ts
 * import { broadcastOf, type Transaction } from "simurgh/postgres";
 *
 * const broadcast = broadcastOf<typeof app>();
 *
 * async function announce(tx: Transaction, body: string) {
 *   await broadcast(tx, "chat:lobby", "said", { body });
 * }
 * ```
 */
export function broadcastOf<App>(options?: SchemaOptions): TypedTransactionBroadcast<App>;
export function broadcastOf<App>(
  options: SchemaOptions = {},
  extra?: unknown,
): TypedTransactionBroadcast<App> {
  refuseExtra("broadcastOf", extra);

  const schema = readSchema("broadcastOf()", options);
  return (tx, topic, event, payload) => send(tx, schema, topic, event, payload);
}

/**
 * Broadcasts an event when the transaction commits, and never if it does not. Resolves when the transaction has it. Errors of the
 * database reject, and end the transaction as usual. Rejects with `transaction_unknown` for the client of another library.
 *
 * @example
 * ```ts
 * import pg from "pg";
 * import { broadcast } from "simurgh/postgres";
 *
 * const db = new pg.Client(process.env.DATABASE_URL);
 * await db.connect();
 *
 * await db.query("begin");
 * await db.query("update orders set status = 'shipped' where id = 17");
 * await broadcast(db, "orders:ada", "shipped", { id: 17 });
 * await db.query("commit");
 * ```
 */
export const broadcast: (tx: Transaction, topic: string, event: string, payload: object) => Promise<void> =
  broadcastOf();
