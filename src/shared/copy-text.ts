/** In V8, a slice of a text keeps the whole text in memory. A copy does not. */
export function copyText(text: string): string {
  return ` ${text}`.slice(1);
}
