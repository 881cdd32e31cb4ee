import type { RoomDefinition } from "../channels/room-definition.js";
import { pause } from "../shared/pause.js";
import { type Claim, Claims } from "./cluster/claims.js";
import { awaitsTimer } from "./cluster/secondary-writes.js";
import type { OperationQueue } from "./commit/operation-queue.js";
import type { RoomRecord } from "./record.js";
import type { RoomHost } from "./room-host.js";
import { WriteBreaks } from "./storage/write-breaks.js";

/** While it waits for a node that has claimed the next write, a room looks for news at this interval. */
const CLAIM_POLL_MS = 5;

interface PolicyRoom {
  readonly definition: RoomDefinition;
  readonly clients: { readonly size: number };
  readonly isSecondary: boolean;
}

/**
 * Whether and when this node writes a room. These rules avoid conflicts, share commits, and leave work to the node that suits it. None is
 * needed for safety: if every node wrote at once, the commits would still form one chain, with each operation in it once.
 */
export class WritePolicy {
  readonly #room: PolicyRoom;
  readonly #host: RoomHost;
  readonly #claims: Claims;
  readonly #breaks = new WriteBreaks();

  constructor(room: PolicyRoom, host: RoomHost, publishClaim: (claim: Claim) => void) {
    this.#room = room;
    this.#host = host;
    this.#claims = new Claims(publishClaim);
  }

  /** Waits for a good moment to write. Resolves with false if another node goes first: the caller then follows its commit, and asks again. */
  async waitToWrite(queue: OperationQueue): Promise<boolean> {
    const { context, groupCommit, peers } = this.#host;
    const { clock } = context;

    if (this.#claims.mustWait(clock.monotonic())) {
      await pause(clock, CLAIM_POLL_MS);
      return false;
    }

    const breakMs = this.#breaks.breakBefore(clock.monotonic());
    if (breakMs > 0) await pause(clock, breakMs);

    // Other clients may have sent operations, too, which then share the commit.
    const hasOtherClients = this.#room.clients.size > 1 || !peers.isAlone;
    if (hasOtherClients) await groupCommit.waitForBatch(queue);
    return true;
  }

  /** Whether a commit at this moment would fire a timer that belongs to the primary cluster. */
  leavesTimerToOtherCluster(base: RoomRecord | undefined): boolean {
    return this.#room.isSecondary && awaitsTimer(base, this.#room.definition, this.#host.context.clock.now());
  }

  /** Watches a compare-and-swap, which resolves with undefined after a conflict. */
  async watch<Written>(write: Promise<Written | undefined>): Promise<Written | undefined> {
    const { context, groupCommit } = this.#host;
    const beganAtMs = context.clock.monotonic();

    const written = await groupCommit.track(write);

    const endedAtMs = context.clock.monotonic();
    if (written === undefined) this.#claims.lost(endedAtMs - beganAtMs);
    else this.#breaks.wrote(beganAtMs, endedAtMs);
    return written;
  }

  hearClaim(node: string, claim: Claim): void {
    this.#claims.hear(node, claim, this.#host.context.clock.monotonic());
  }

  /** This node has published its commit, or has nothing left to write. */
  withdrawClaim(): void {
    this.#claims.withdraw();
  }
}
