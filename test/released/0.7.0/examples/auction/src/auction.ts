import { channel, error } from "simurgh";
import { z } from "zod";

/** The auction closes this long after its last bid. */
export const closeAfterMs = 10_000;

/** The state has only the latest bids, so that it stays small. */
const bidsMax = 6;

export interface Bid {
  readonly amount: number;
  readonly by: string;
}

export interface Lot {
  /** The highest bid first. */
  bids: Bid[];
  /** Null before the first bid. */
  closesAtMs: number | null;
  isSold: boolean;
}

/** One auction for each topic. Nothing here depends on the number of nodes. */
export const auction = channel<{ sold: Bid }, { name: string }>()
  .state((): Lot => ({ bids: [], closesAtMs: null, isSold: false }), { idleMs: 3_600_000 })
  // A bidder who is reconnecting during the sale still gets `sold`.
  .history("sold")
  .action("bid", z.object({ amount: z.number() }), (room, { amount }, { name }) => {
    const { bids, isSold } = room.state;
    if (isSold) return error({ reason: "already sold" });
    if (amount <= (bids[0]?.amount ?? 0)) return error({ reason: "too low" });

    room.state.bids = [{ amount, by: name }, ...bids].slice(0, bidsMax);
    room.state.closesAtMs = room.now + closeAfterMs;
    room.after(closeAfterMs, "close");
    return { amount };
  })
  .timer("close", (room) => {
    const [highest] = room.state.bids;

    room.state.isSold = true;
    if (highest) room.broadcast("sold", highest);
  });
