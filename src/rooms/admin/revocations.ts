/** Revocations in exports, imports and restores. */

import {
  allBuckets,
  bucketOf,
  merge,
  NO_REVOCATIONS,
  type Revocations,
} from "../../auth/revocation-table.js";
import { SimurghError } from "../../shared/errors.js";
import {
  parseRevocationRecord,
  type RevocationRecord,
  writeRevocationRecord,
} from "../storage/revocation-record.js";
import { REVOCATIONS, revocationsKey } from "../storage/system-keys.js";
import type { RoomStore } from "../store.js";
import { type AdminHost, nowMsOf } from "./admin-host.js";
import { postAdminRequest } from "./admin-requests.js";

/** Writes in a row that may lose to those of running nodes. */
const CONFLICTS_MAX = 20;

type StoreHost = Pick<AdminHost, "store" | "ids" | "clock">;

/** The buckets that have revocations, in the store or on this node. Rejects with `store_refused` if a record is damaged. */
export async function readRevocations({ store, auth }: AdminHost): Promise<Revocations[]> {
  const tags = await store.tags(allBuckets.map(revocationsKey));
  const buckets = allBuckets.map(async (bucket) => {
    const stored = tags[bucket] === undefined ? undefined : await readBucket(store, bucket);
    const { everyoneBeforeS = 0 } = auth?.revocations ?? {};
    const known = {
      everyoneBeforeS: bucket === 0 ? everyoneBeforeS : 0,
      entries: auth?.revocations.entriesOf([bucket]) ?? [],
    };
    return merge(stored?.value ?? NO_REVOCATIONS, known);
  });

  return (await Promise.all(buckets)).filter(
    ({ everyoneBeforeS, entries }) => everyoneBeforeS > 0 || entries.length > 0,
  );
}

export async function hasRevocations({ store }: StoreHost): Promise<boolean> {
  return (await store.tags(allBuckets.map(revocationsKey))).some((tag) => tag !== undefined);
}

/** Stores revocations without a node. Running nodes with rooms then read them. */
export async function storeRevocations(
  host: StoreHost,
  { everyoneBeforeS, entries }: Revocations,
): Promise<void> {
  // Any bucket can hold the cutoff.
  const buckets = new Set(entries.length === 0 ? [0] : entries.map(({ key }) => bucketOf(key)));

  for (const bucket of buckets)
    await addToBucket(host, bucket, {
      everyoneBeforeS,
      entries: entries.filter(({ key }) => bucketOf(key) === bucket),
    });

  await postAdminRequest(host, "tellOfCommit", REVOCATIONS, await nowMsOf(host));
}

async function addToBucket({ store, ids }: StoreHost, bucket: number, added: Revocations): Promise<void> {
  const key = revocationsKey(bucket);

  for (let attempt = 0; attempt < CONFLICTS_MAX; attempt++) {
    const base = await readBucket(store, bucket);
    const merged = merge(base?.value ?? NO_REVOCATIONS, added);
    if (await writeRevocationRecord(store, key, base, merged, ids.next())) return;
  }
  throw new Error(`the nodes keep changing ${key}`);
}

async function readBucket(store: RoomStore, bucket: number): Promise<RevocationRecord | undefined> {
  const key = revocationsKey(bucket);
  const { record } = await store.read(key);
  if (record === undefined) return undefined;

  const parsed = parseRevocationRecord(record);
  if (parsed !== undefined) return parsed;

  const fix = "start a node that accepts tokens, which replaces it by revoking all earlier tokens";
  throw new SimurghError("store_refused", `the record ${key} is damaged: ${fix}`);
}
