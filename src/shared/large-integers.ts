/** `JSON.parse` rounds integers above 2^53, which makes two ids one. Those reach the application as strings instead. */

/** Nearly all texts end with this test. It skips fractions and ids that are strings already. V8 is seven times slower with `\d{16}`. */
const MAY_HAVE_ONE = new RegExp(`[^\\d."]${"\\d".repeat(16)}`);

/** An escape, a quote or a long number. A pattern for a whole string would overflow its stack in a long one. */
const TOKENS = /\\.|"|-?\d[\d.e+-]{15,}/gi;

/** Like `JSON.parse`, but an integer that would lose digits becomes a string. */
export function parseKeepingDigits<Value = unknown>(text: string): Value {
  return JSON.parse(quoteLargeIntegers(text));
}

/**
 * Makes a string of each integer in a JSON text that JavaScript would write with other digits. A number that
 * JavaScript has written is never one.
 */
export function quoteLargeIntegers(text: string, contentOf = (digits: string): string => digits): string {
  if (!MAY_HAVE_ONE.test(text)) return text;

  let isInString = false;
  return text.replace(TOKENS, (token) => {
    if (token === '"') isInString = !isInString;
    if (isInString || !/^-?[1-9]\d{15,}(\.\d+)?$/.test(token)) return token;

    return significantDigits(token) === significantDigits(`${Number(token)}`)
      ? token
      : `"${contentOf(token)}"`;
  });
}

/** `15` for both `1.50` and `0.15e3`. */
export function significantDigits(literal: string): string {
  return /[1-9](\d*[1-9])?/.exec(literal.replace(/\.|e.*/gi, ""))?.[0] ?? "";
}
