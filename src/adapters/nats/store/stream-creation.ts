/** Finds a stream of the store, or creates it within what the servers and the account allow. */

import { setTimeout as pause } from "node:timers/promises";
import { settlesWithin } from "../../../shared/settles-within.js";
import { systemClock } from "../../../system/clock.js";
import { hasCode, jetStreamCodes, unlessCode } from "../connection/nats-errors.js";
import { type Client, callApi, type StreamConfig, type StreamInfo } from "./jetstream-api.js";

const OPEN_ATTEMPTS = 3;

const ASK_AGAIN_MS = 300;

/** A cluster refuses the name of a new stream a moment before its servers can describe the stream. */
const NEW_STREAM = { attempts: 25, pauseMs: 100 };

/** If an account demands a size for each stream, it reserves that size. The store's four streams then take half of the account at most. */
const RESERVED = { partOfAccount: 1 / 8, bytesMax: 2 ** 30 };

/** A limit of 0 or less is none. */
interface AccountLimits {
  readonly max_storage: number;
  readonly storage_max_stream_bytes: number;
}

interface AccountInfo {
  readonly limits: AccountLimits;
  /** By number of replicas, such as `R3`. */
  readonly tiers?: Readonly<Record<string, { readonly limits: AccountLimits }>>;
}

/** While a stream has no leader, its servers drop this question. So it is retried until one of the requests has a result. */
export async function findStream(client: Client, name: string): Promise<StreamInfo | undefined> {
  const ask = () => unlessCode(jetStreamCodes.noStream, callApi<StreamInfo>(client, `STREAM.INFO.${name}`));

  let answer = ask();
  while (!(await settlesWithin(systemClock, ASK_AGAIN_MS, answer))) answer = Promise.race([answer, ask()]);
  return answer;
}

/** If several nodes create a stream at the same moment, as at the first start, a cluster may leave one of them without an answer. */
export async function findOrCreate(client: Client, wanted: StreamConfig): Promise<StreamInfo> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await findOrCreateOnce(client, wanted);
    } catch (cause) {
      if (Object(cause).name !== "TimeoutError" || attempt === OPEN_ATTEMPTS) throw cause;
    }
  }
}

async function findOrCreateOnce(client: Client, wanted: StreamConfig): Promise<StreamInfo> {
  try {
    return (await findStream(client, wanted.name)) ?? (await create(client, wanted));
  } catch (cause) {
    if (!hasCode(jetStreamCodes.inUse, cause)) throw cause;

    // Another node was faster, unless a stream of somebody else has these subjects.
    for (let attempt = 0; attempt < NEW_STREAM.attempts; attempt++) {
      const ofOtherNode = await findStream(client, wanted.name);
      if (ofOtherNode !== undefined) return ofOtherNode;
      await pause(NEW_STREAM.pauseMs);
    }
    throw cause;
  }
}

async function create(client: Client, wanted: StreamConfig): Promise<StreamInfo> {
  const replicated = await unlessCode(jetStreamCodes.noReplicas, createWithinLimits(client, wanted));
  return replicated ?? createWithinLimits(client, { ...wanted, num_replicas: 1 });
}

async function createWithinLimits(client: Client, wanted: StreamConfig): Promise<StreamInfo> {
  const request = (config: StreamConfig) =>
    callApi<StreamInfo>(client, `STREAM.CREATE.${wanted.name}`, config);

  const unlimited = await unlessCode(jetStreamCodes.needsMaxBytes, request(wanted));
  if (unlimited !== undefined) return unlimited;

  // A full stream must refuse writes, and not drop old rooms.
  return request({ ...wanted, max_bytes: await sizeFor(client, wanted.num_replicas), discard: "new" });
}

async function sizeFor(client: Client, replicas: number): Promise<number> {
  const account = await callApi<AccountInfo>(client, "INFO");
  const limits = account.tiers?.[`R${replicas}`]?.limits ?? account.limits;

  const share = Math.floor((limits.max_storage * RESERVED.partOfAccount) / replicas);
  return Math.min(
    ...[RESERVED.bytesMax, share, limits.storage_max_stream_bytes].filter((bytes) => bytes > 0),
  );
}
