/** What the rooms of all servers have in common. It also runs in workerd, so it imports nothing. */

export type Card = { id: number; x: number; y: number; color: string; text: string };

export const WORD_PERIOD_MS = 10;

const WORD = "word ";
const LETTERS = "etaoinshrdlucmfwyp";
const VOCABULARY_SIZE = 500;
const TEXT_LENGTH = 44;

/** The cards that a room begins with, each about 100 bytes of JSON. Their text compresses about as well as prose. */
export function cardsOf(topic: string): Card[] {
  const [, count] = topic.split(":");
  const below = repeatableRandom();
  const newWord = () => Array.from({ length: 3 + below(6) }, () => LETTERS[below(LETTERS.length)]).join("");
  const vocabulary = Array.from({ length: VOCABULARY_SIZE }, newWord);

  return Array.from({ length: Number(count) }, (_, id) => {
    const words = Array.from({ length: TEXT_LENGTH / 4 }, () => vocabulary[below(VOCABULARY_SIZE)]);
    return {
      id,
      x: below(1_000),
      y: below(1_000),
      color: "yellow",
      text: words.join(" ").slice(0, TEXT_LENGTH),
    };
  });
}

/** The key of a card in a board by id. Not a bare number, because JavaScript keeps such keys like those of a list. */
export function keyOf(id: number): string {
  return `c${id}`;
}

/** Returns a function that gives integers below a limit, the same ones in each run. */
export function repeatableRandom(): (limit: number) => number {
  let last = 1;

  return (limit) => {
    last = (last * 48_271) % 2_147_483_647;
    return last % limit;
  };
}

/** Stands in for a language model: the words come at their times, however slow the server is. */
export async function streamWords(
  count: number,
  append: (word: string, isLast: boolean) => void,
): Promise<void> {
  const beganAtMs = Date.now();

  for (let index = 0; index < count; index++) {
    const waitMs = beganAtMs + index * WORD_PERIOD_MS - Date.now();
    if (waitMs > 0) await new Promise((resolve) => setTimeout(resolve, waitMs));
    append(WORD, index === count - 1);
  }
}

/** Throws unless `holder` has a number under this key. */
export function numberAt(holder: unknown, key: string): number {
  const value: unknown = Reflect.get(Object(holder), key);
  if (typeof value !== "number") throw new TypeError(`${key} is not a number`);
  return value;
}
