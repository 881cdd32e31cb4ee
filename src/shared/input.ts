/** Reads numbers and names from options and files. `simurgh` and `phoenix-load` have the same copy of this file. */

/** A value, or a message that says how to correct the input. */
export type Reading = number | string;

/** Reads `2000` or `1.5`. Separators are refused, because `1,500` and `10.000` mean different numbers in different countries. */
export function readNumber(text: string, isWhole = false): Reading {
  const form = isWhole ? /^-?\d+$/ : /^-?\d*\.?\d+$/;
  const value = Number(text);
  if (form.test(text.trim()) && Number.isFinite(value)) return value;

  return isWhole ? "use only digits, as in 10000" : "use only digits and a decimal point, as in 10000 or 1.5";
}

/** Finds a name in any spelling: `thinkTime` is also `think-time` or `ThinkTime`. */
export function findName<Name extends string>(text: string, names: readonly Name[]): Name | undefined {
  const letters = (name: string) => name.normalize("NFKC").trim().toLowerCase().replace(/[-_ ]/g, "");
  return names.find((name) => name === text) ?? names.find((name) => letters(name) === letters(text));
}
