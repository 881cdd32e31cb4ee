import type { Entry } from "../log/message-log.js";
import { formatPosition, isSamePosition, type Position } from "../position.js";
import { LogAssembler } from "./catch-up.js";
import type { Follow, Log } from "./frames.js";
import type { RoleTopic } from "./role.js";
import { entriesAfter, type Segment } from "./segment.js";

/** The first stage of a term: the new leader collects what the other nodes have, and takes over the longest log. */
export class Election {
  readonly #topic: RoleTopic;
  readonly #reports = new Map<string, Follow>();
  #fetch: { readonly source: string; readonly assembler: LogAssembler } | undefined;
  /** The terms of the longest log, if it does not continue the log of this node. */
  #forkedTerms: readonly Position[] | undefined;

  constructor(topic: RoleTopic) {
    this.#topic = topic;
  }

  onReport(peer: string, report: Follow): void {
    this.#reports.set(peer, report);
  }

  /** The peer follows another leader, or its link is lost. */
  onWithdrawn(peer: string): void {
    this.#reports.delete(peer);
    if (this.#fetch?.source === peer) this.#fetch = undefined;
  }

  onLog(peer: string, frame: Log): void {
    const isFetched = this.#fetch?.source === peer && frame.epoch === undefined;
    const log = isFetched ? this.#fetch?.assembler.add(frame) : undefined;
    if (log === undefined) return;
    this.#fetch = undefined;

    const own = this.#topic.log?.last;
    if (own !== undefined && log.terms !== undefined && isFork(own, log.terms)) this.#forkedTerms = log.terms;
    else this.#topic.merge(log);
  }

  /**
   * Call it when all nodes have consented. Returns the entries that continue the log, or undefined while this node fetches the longest
   * log. A follower that is out of reach may have delivered these entries, so they keep their positions.
   */
  conclude(epoch: string): readonly Entry[] | undefined {
    if (this.#fetch !== undefined) return undefined;

    const topic = this.#topic;
    const source = this.#forkedTerms === undefined ? this.#holderOfLongestLog() : undefined;
    if (source !== undefined) {
      this.#fetch = { source, assembler: new LogAssembler() };
      topic.send(source, { kind: "fetch", at: topic.log?.last });
      return undefined;
    }

    const log = topic.log ?? topic.replaceLog({ epoch, offset: 0 }, []);
    const reports = [...this.#reports.values()];
    const reported = reports.flatMap(({ at }) => at ?? []);
    const { terms } = log;
    if (this.#forkedTerms !== undefined || reported.some((at) => isFork(at, terms))) {
      this.#endForkedLogs(epoch, [...terms, ...(this.#forkedTerms ?? []), ...reported]);
      return [];
    }

    return this.#longestTail(log.last);
  }

  /**
   * Undefined when this node has the longest log. Among empty logs, the one with the most copies wins: clients can have its
   * position.
   */
  #holderOfLongestLog(): string | undefined {
    const own = this.#topic.log?.last;
    const copies = new Map<string, number>();
    const copiesOf = (at: Position) => copies.get(formatPosition(at)) ?? 0;
    for (const { at } of [{ at: own }, ...this.#reports.values()]) {
      if (at !== undefined) copies.set(formatPosition(at), copiesOf(at) + 1);
    }

    let holder: string | undefined;
    let longest = own;
    for (const [peer, { at }] of this.#reports) {
      if (at === undefined || (longest !== undefined && isSamePosition(at, longest))) continue;

      const lead = longest === undefined ? 1 : at.offset - longest.offset || copiesOf(at) - copiesOf(longest);
      if (lead <= 0) continue;
      holder = peer;
      longest = at;
    }
    return holder;
  }

  /** A tail that does not continue the log belongs to an older term. No node has delivered it, so its senders retry it. */
  #longestTail(last: Position): readonly Entry[] {
    let longest = this.#topic.tailEntries;
    for (const { at, entries } of this.#reports.values()) {
      const tail: Segment | undefined = at && { after: at, entries };
      const continuation = (tail && entriesAfter(tail, last)) ?? [];
      if (continuation.length > longest.length) longest = continuation;
    }
    return longest;
  }

  /** Two leaders have worked apart, so no client can have all messages in one order. An empty log replaces both. */
  #endForkedLogs(epoch: string, ends: readonly Position[]): void {
    const offset = Math.max(...ends.map((end) => end.offset));
    this.#topic.replaceLog({ epoch, offset }, ends);
    this.#topic.reportGap();
  }
}

/** Whether the log that ends at `end` has messages which a log with these terms never had. */
function isFork(end: Position, terms: readonly Position[]): boolean {
  return end.offset > 0 && !terms.some(({ epoch, offset }) => epoch === end.epoch && offset >= end.offset);
}
