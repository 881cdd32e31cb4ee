/** The cards give the large room of `parts/ledger.ts` an object by id, with enough keys for the code for large objects. */

import type { ChangeCause } from "./ledger-events.js";
import { digestOf, firstPages } from "./ledger-pages.js";

export type Cards = Record<string, { mark: string }>;

const CARDS = 600;

const idOf = (index: number) => `c${index % CARDS}`;
const markOf = (value: unknown) => digestOf(value).slice(0, 8);

export function firstCards(topic: string): Cards {
  const count = firstPages(topic).length === 0 ? 0 : CARDS;
  return Object.fromEntries(Array.from({ length: count }, (_, index) => [idOf(index), { mark: "" }]));
}

/** A mark depends on the former one, so that no later change hides a wrong one. Every third card also moves to the end. */
export function markCard(cards: Cards, count: number, cause: ChangeCause): void {
  const id = idOf(7 * count);
  const card = cards[id];
  if (card === undefined) return;

  card.mark = markOf([card.mark, cause]);
  if (count % 3 !== 0) return;

  delete cards[id];
  cards[id] = card;
}

/** What the cards of a room must be after these changes. */
export function cardsAfter(topic: string, causes: readonly ChangeCause[]): Cards {
  const cards = firstCards(topic);
  for (const [index, cause] of causes.entries()) markCard(cards, index + 1, cause);
  return cards;
}
