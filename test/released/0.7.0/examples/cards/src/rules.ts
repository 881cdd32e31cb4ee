import { randomInt } from "node:crypto";

/** From low to high. With one suit, no trick is a draw. */
const cards = ["2♥", "3♥", "4♥", "5♥", "6♥", "7♥", "8♥", "9♥", "10♥", "J♥", "Q♥", "K♥", "A♥"];

/** Odd, so that no game is a draw. */
const handSize = 5;

export interface Player {
  readonly id: string;
  readonly name: string;
  /** The lowest card first. */
  hand: string[];
  /** One card for each trick so far. */
  played: string[];
  score: number;
}

const rankOf = (card: string) => cards.indexOf(card);

export function shuffledDeck(): string[] {
  const deck: string[] = [];
  for (const card of cards) deck.splice(randomInt(deck.length + 1), 0, card);
  return deck;
}

/** Takes a hand off the deck. */
export function drawHand(deck: string[]): string[] {
  return deck.splice(0, handSize).sort((a, b) => rankOf(a) - rankOf(b));
}

/** Plays a card, scores the trick if it is complete, and returns who plays next. */
export function playCard(player: Player, opponent: Player, card: string): Player {
  player.hand = player.hand.filter((held) => held !== card);
  player.played.push(card);

  const led = opponent.played[player.played.length - 1];
  if (led === undefined) return opponent;

  const winner = rankOf(card) > rankOf(led) ? player : opponent;
  winner.score += 1;
  return winner;
}
