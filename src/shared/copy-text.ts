/** V8 copies shorter texts by itself. */
const SLICE_LENGTH_MIN = 13;

/** In V8, a slice of a text keeps the whole text in memory. A copy does not. */
export function copyText(text: string): string {
  return text.length < SLICE_LENGTH_MIN ? text : ` ${text}`.slice(1);
}
