import {
  type ClaimIds,
  claimAtStart,
  isMember,
  knowsClaim,
  membersOf,
  notMemberMessage,
} from "../../cluster/claim.js";
import { isStoreRefusal, plainMessageOf, SimurghError, StoreUnreachableError } from "../../shared/errors.js";
import type { Logger } from "../../shared/logger.js";
import type { Ids } from "../room-context.js";
import type { RoomStore, Store } from "../store.js";
import { CLAIM_KEY, CLUSTER_LEASE_KEY } from "./system-keys.js";
import { readSystemRecord, type SystemRecord, writeSystemRecord } from "./system-records.js";

/** The ids of the cluster that a store belongs to. Empty: an operator has released it. */
type Claim = readonly string[];

/** Writes in a row that may lose to those of other nodes. */
const CONFLICTS_MAX = 20;

interface ClaimContext {
  readonly store: Pick<Store, "name" | "releaseCommand">;
  readonly claimIds: ClaimIds;
  readonly isProduction?: () => boolean;
  readonly ids: Ids;
  readonly logger: Logger;
}

/** Keeps the nodes of other clusters out of a store, also while its own cluster isn't running. See decision 24. */
export class StoreClaim {
  /** Whether another cluster has claimed the store since this node started. */
  isExcluded = false;
  readonly #context: ClaimContext;
  /** Whether the claim has had this node's id. */
  #hasJoined = false;
  /** As this node has last read it. */
  #stored: SystemRecord<Claim> | undefined = undefined;

  constructor(context: ClaimContext) {
    this.#context = context;
  }

  /** Writes nothing. Rejects with `store_unusable` if the store belongs to another cluster, or doesn't say. */
  async check(store: RoomStore): Promise<void> {
    await this.read(store).catch((cause: unknown) => {
      const message = `the store ${this.#context.store.name} doesn't tell which cluster it belongs to: ${plainMessageOf(cause)}`;
      if (!isStoreRefusal(cause) && !(cause instanceof SyntaxError))
        throw new StoreUnreachableError(message, cause);

      const fix = "That is recorded among its rooms, so every node needs the permissions in docs/stores.md";
      throw new SimurghError("store_unusable", `${message}. ${fix}`, { cause });
    });

    this.requireMember();
  }

  /** Throws `store_unusable` if the last `read` has found another cluster. */
  requireMember(): void {
    if (!this.#isMember) throw new SimurghError("store_unusable", this.#refusal);
  }

  /** Like `check`, for a node without rooms. It leaves the first claim to a cluster that has rooms in the store. */
  async join(store: RoomStore): Promise<void> {
    await this.check(store);
    if (this.#hasJoined || this.#context.claimIds.own === undefined) return;

    try {
      const [leaseTag] = await store.tags([CLUSTER_LEASE_KEY]);
      await this.keep(store, leaseTag === undefined);
    } catch (cause) {
      // A store that is full or read-only can still be read.
      const fix = "check the store; the next start tries again";
      this.#context.logger.warn("store not claimed for this cluster", { reason: plainMessageOf(cause), fix });
    }
  }

  /** Sets `isExcluded`. Linked nodes are one cluster, also while a deploy gives it its first secret. Rejects if the store fails. */
  async look(store: RoomStore, hasLinksToOtherSecrets: boolean): Promise<void> {
    const wasExcluded = this.isExcluded;
    await this.read(store);
    this.isExcluded = !this.#isMember && !hasLinksToOtherSecrets;

    if (this.isExcluded && !wasExcluded)
      this.#context.logger.error("this node no longer serves rooms", { reason: this.#refusal });
  }

  /** Adds this node's id to the claim of its cluster, or makes the first claim. Call `check` or `look` first. Rejects if the store fails. */
  async keep(store: RoomStore, mayClaim: boolean): Promise<void> {
    const { claimIds, ids, isProduction } = this.#context;
    if (claimIds.own === undefined) return;

    for (let attempt = 0; attempt < CONFLICTS_MAX; attempt++) {
      if (attempt > 0) await this.read(store);

      const stored = this.#stored;
      const claim = stored?.value ?? [];
      // A release must hold while the last nodes of the former cluster are running.
      if (this.#hasJoined && stored !== undefined) return;
      if (claim.length === 0 ? !mayClaim : !this.#isMember) return;

      const value = claimAtStart(claim, claimIds, isProduction?.() === true);
      if (
        value.join() === claim.join() ||
        (await writeSystemRecord(store, CLAIM_KEY, stored, { value }, ids))
      ) {
        await store.markHistory?.(true);
        this.#hasJoined = true;
        return;
      }
    }
    throw new Error(`other nodes keep changing ${CLAIM_KEY}`);
  }

  async read(store: RoomStore): Promise<void> {
    this.#stored = await readSystemRecord<Claim>(store, CLAIM_KEY);
  }

  get #isMember(): boolean {
    return isMember(this.#stored?.value ?? [], this.#context.claimIds);
  }

  get #refusal(): string {
    const { name, releaseCommand = `the deletion of its room ${CLAIM_KEY}` } = this.#context.store;
    if (knowsClaim(this.#stored?.value ?? [], this.#context.claimIds))
      return [
        `the store ${name} belongs to a cluster in production, so simurgh dev leaves it alone.`,
        "Give it variables of its own: another store, engine and secret.",
        `If production doesn't use this database, hand it over with: ${releaseCommand}`,
      ].join(" ");

    return notMemberMessage(
      `the store ${name}`,
      name === "files" ? "another folder" : "another --prefix",
      releaseCommand,
    );
  }
}

/** Lets the next cluster claim a store. Resolves with the members of its claim. */
export async function releaseClaim(store: RoomStore, ids: Ids): Promise<Claim> {
  await store.markHistory?.(false);

  for (let attempt = 0; attempt < CONFLICTS_MAX; attempt++) {
    const stored = await readSystemRecord<Claim>(store, CLAIM_KEY);
    if (stored === undefined || stored.value.length === 0) return [];
    if (await writeSystemRecord<Claim>(store, CLAIM_KEY, stored, { value: [] }, ids))
      return membersOf(stored.value);
  }
  throw new Error(`the nodes keep changing ${CLAIM_KEY}`);
}
