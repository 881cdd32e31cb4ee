import type { Random } from "../../contracts/random.js";
import { backoffMs } from "../../core/shared/backoff.js";

/**
 * What an error of a server means. The folder of each server has one function `meaningOf`, which decides it.
 * - `again`: the request has collided with another one, and can be repeated at once.
 * - `refused`: the server works, but does not do this request. The connection stays.
 * - `away`: the connection is of no use any more, and the outcome of the request is unknown.
 */
export type Meaning = "again" | "refused" | "away";

/** The pause before a node connects again to a server that is away: up to 100 ms at first, and never more than 2 s. */
export function reconnectPauseMs(attempt: number, random: Random): number {
  return backoffMs(attempt, 100, 2_000, random.fraction());
}
