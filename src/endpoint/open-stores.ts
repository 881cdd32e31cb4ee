import { LOG_MS } from "../rooms/record.js";
import { withTimeouts } from "../rooms/storage/open-store.js";
import type { StoreClaim } from "../rooms/storage/store-claim.js";
import type { RoomStore, Store } from "../rooms/store.js";
import { reconnectPauseMs } from "../shared/backoff.js";
import type { Clock } from "../shared/clock.js";
import { isStoreUnreachable, plainMessageOf, SimurghError } from "../shared/errors.js";
import type { Logger } from "../shared/logger.js";
import { pause } from "../shared/pause.js";
import type { Random } from "../shared/random.js";
import { resultWithin } from "../shared/settles-within.js";

const CLAIM_REQUEST_MS = 5_000;

/**
 * How long a node that can do without its store waits for the claim. That includes loading the store's package, which takes seconds on a
 * busy machine. The built-in stores give up a silent server sooner.
 */
const CLAIM_LOOK_MS = 15_000;

/** Rooms or history. */
export interface StoreUser {
  openStore(): Promise<void>;
  /** Undoes `openStore`, also if that has failed. */
  closeStore(): Promise<void>;
}

/** How a node that a command has started waits for an unreachable store. */
export interface StoreWait {
  readonly limitMs: number;
  /** Called when the wait begins. */
  onWaiting?(): void;
}

interface StoreContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly wait: StoreWait | undefined;
  /** False once the node was told to stop. */
  isStarting(): boolean;
}

/** Opens the rooms of a store for one task, on a node that has none. The nodes keep their own records there. */
export async function withRooms<Result>(
  store: Store,
  { clock, logger }: Pick<StoreContext, "clock" | "logger">,
  use: (rooms: RoomStore) => Promise<Result>,
): Promise<Result> {
  const rooms = await store.rooms({ clock, logger, logMs: LOG_MS });
  return use(withTimeouts(rooms, clock, CLAIM_REQUEST_MS)).finally(() => rooms.close());
}

/** For a node that has history but no rooms. Joins the claim, and resolves with the identity of the rooms. */
export function identifyStore(
  store: Store,
  claim: StoreClaim | undefined,
  context: Pick<StoreContext, "clock" | "logger">,
): Promise<string> {
  return withRooms(store, context, async (rooms) => {
    await claim?.join(rooms);
    return rooms.identity;
  });
}

/** For a node that needs its store only once it revokes a token, such as a worker. Only another cluster's claim stops its start. */
export function claimLook(
  store: Store,
  claim: StoreClaim,
  context: Pick<StoreContext, "clock" | "logger">,
): StoreUser {
  const { clock, logger } = context;
  const read = (): Promise<void> => withRooms(store, context, (rooms) => claim.read(rooms));

  return {
    async openStore() {
      await resultWithin(clock, CLAIM_LOOK_MS, read()).catch((cause: unknown) =>
        logger.info("starting without the store", { reason: plainMessageOf(cause) }),
      );
      claim.requireMember();
    },
    async closeStore() {},
  };
}

/** For a node whose engine would open the history of this store. Rejects with `store_unusable` unless the claim lets it in. */
export async function checkClaimBehindEngine(
  store: Store,
  claim: StoreClaim,
  { clock, logger }: Pick<StoreContext, "clock" | "logger">,
): Promise<void> {
  const rooms = await store.rooms({ clock, logger, logMs: LOG_MS }).catch((cause: unknown) => {
    if (isStoreUnreachable(cause)) throw cause;

    const what =
      "the history on this engine's server belongs to a store, and this node can't read which cluster has claimed it";
    const fix =
      "For another environment, use another --prefix. A node of that cluster needs its store and its secret";
    throw new SimurghError("store_unusable", `${what}. ${fix}`, { cause });
  });

  await claim.check(withTimeouts(rooms, clock, CLAIM_REQUEST_MS)).finally(() => rooms.close());
}

/** Opens the store for all its users, or for none. So it can be called again after it has rejected. */
export async function openStores(users: readonly StoreUser[], context: StoreContext): Promise<void> {
  const { clock, random, logger, wait } = context;
  const untilMs = clock.monotonic() + (wait?.limitMs ?? 0);
  let loggedReason: string | undefined;

  for (let attempt = 0; context.isStarting(); attempt++) {
    try {
      for (const user of users) if (context.isStarting()) await user.openStore();
      return;
    } catch (cause) {
      await Promise.all(users.map((user) => user.closeStore()));
      if (wait === undefined || !isStoreUnreachable(cause) || clock.monotonic() >= untilMs) throw cause;

      if (attempt === 0) wait.onWaiting?.();
      const reason = plainMessageOf(cause);
      if (reason !== loggedReason)
        logger.warn("waiting for the store", {
          reason,
          limitS: wait.limitMs / 1_000,
          fix: "check the store's address, and that it's running",
        });
      loggedReason = reason;
    }

    const pauseMs = reconnectPauseMs(attempt, random.fraction());
    await pause(clock, pauseMs);
  }
}
