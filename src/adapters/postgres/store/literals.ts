/** A string for the text of a statement. */
export function literal(text: string): string {
  return `E'${text.replace(/['\\]/g, "$&$&")}'`;
}

export function literalArray(texts: readonly string[]): string {
  return `array[${texts.map(literal).join()}]::text[]`;
}
