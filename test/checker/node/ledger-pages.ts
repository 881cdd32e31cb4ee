/** The pages make a room of `parts/ledger.ts` large, so that its store keeps it as snapshots and changes. */

import { createHash } from "node:crypto";
import type { ChangeCause } from "./ledger-events.js";

/** 26 KB. */
const PAGES = 200;

/** So many that a snapshot is due after about ten commits. */
const PAGES_PER_CHANGE = 5;

/** One of the three rooms of a run has pages. */
export function firstPages(topic: string): string[] {
  return topic.endsWith("a") ? Array.from({ length: PAGES }, (_, index) => digestOf([topic, index])) : [];
}

/** A page depends on its former text, so that no later change hides a wrong one. */
export function turnPages(pages: string[], count: number, cause: ChangeCause): void {
  if (pages.length === 0) return;

  for (let turned = 0; turned < PAGES_PER_CHANGE; turned++) {
    const index = (count * PAGES_PER_CHANGE + turned) % pages.length;
    pages[index] = digestOf([pages[index], cause]);
  }
}

/** What the pages of a room must be after these changes. */
export function pagesAfter(topic: string, causes: readonly ChangeCause[]): string[] {
  const pages = firstPages(topic);
  for (const [index, cause] of causes.entries()) turnPages(pages, index + 1, cause);
  return pages;
}

const PREFACE = Array.from({ length: 120 }, (_, index) => digestOf(index));

/** What clients see of the pages: 21 KB, of which each change turns one. A client that returns gets it in pieces. */
export function excerptOf(pages: readonly string[]): string[] {
  return pages.length === 0
    ? []
    : [...PREFACE, ...pages.filter((_, index) => index % PAGES_PER_CHANGE === 0)];
}

/** The digest of the excerpt after each number of these changes, from 0. */
export function excerptDigests(topic: string, causes: readonly ChangeCause[]): string[] {
  const pages = firstPages(topic);
  const digests = [digestOf(excerptOf(pages))];

  for (const [index, cause] of causes.entries()) {
    turnPages(pages, index + 1, cause);
    digests.push(digestOf(excerptOf(pages)));
  }
  return digests;
}

export function digestOf(value: unknown): string {
  return createHash("sha512").update(JSON.stringify(value)).digest("hex");
}
