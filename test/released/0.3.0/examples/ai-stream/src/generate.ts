import { setTimeout as wait } from "node:timers/promises";

export const answerTo = (
  question: string,
) => `You asked: ${question} This is no model. It is a small local generator, \
which writes the same answer to each question. Load the page again: the text is still here, and goes on. Open the address \
on another device: both show the same. Kill the node that writes: another node continues after the last word. Press Stop, \
and the generator stops as well, so that you do not pay for words that are not read. The file README.md shows how to use a \
model instead.`;

/** Stands in for a model. Yields the words that follow `written`, which is empty unless a node was lost. */
export async function* generate(question: string, written: string, signal: AbortSignal) {
  for (const word of answerTo(question)
    .slice(written.length)
    .match(/\s*\S+/g) ?? []) {
    await wait(75, undefined, { signal });
    yield word;
  }
}
