/** Reads numbers, durations and files as people write them. `simurgh` and `phoenix-load` have the same copy of this file. */

/** A value. A text instead: its two meanings. Undefined: the input is something else. */
export type Reading = number | string | undefined;

/** Letters of full width, and spaces that only look like spaces, become plain ones. */
const plain = (text: string): string => text.normalize("NFKC").trim();

/**
 * Reads `2000`, `2_000`, `2 000`, `1.5`, `1,5` or `10k`. If only a whole number is possible, a single group such as `10.000`
 * has two meanings.
 */
export function readNumber(text: string, isWhole = false): Reading {
  const [, digits = "", kilo] = /^([+-]?[\d.,_' ]+)(k?)$/i.exec(plain(text)) ?? [];
  const unit = kilo ? 1_000 : 1;
  const bare = digits.trim().replace(/(?<=\d)[_' ](?=\d{3}(?!\d))/g, "");

  const meanings = new Set<number>();
  const add = (one: string) => {
    const value = one === "" ? Number.NaN : Number(one) * unit;
    if (Number.isFinite(value) && (!isWhole || Number.isInteger(value))) meanings.add(value);
  };

  const [comma, dot] = [bare.lastIndexOf(","), bare.lastIndexOf(".")];
  const isGrouped = (mark: string) => new RegExp(`^[+-]?[1-9]\\d{0,2}(\\${mark}\\d{3})+$`).test(bare);
  if (comma < 0) add(bare);
  else if (dot < 0) add(bare.replace(",", "."));
  // With both marks, the last one is the decimal mark.
  else add(comma > dot ? bare.replaceAll(".", "").replace(",", ".") : bare.replaceAll(",", ""));

  if (isGrouped(",")) add(bare.replaceAll(",", ""));
  if (isGrouped(".") && (isWhole || meanings.size === 0)) add(bare.replaceAll(".", ""));
  // Forms such as 1e3.
  if (meanings.size === 0 && digits === "") add(plain(text));

  const [first, second] = meanings;
  return second === undefined ? first : `it can mean ${first} or ${second}`;
}

const units = [
  ["d", /^d(ays?)?$/, 86_400_000],
  ["h", /^h(rs?|ours?)?$/, 3_600_000],
  ["m", /^m(ins?|inutes?)?$/, 60_000],
  ["s", /^s(ecs?|econds?)?$/, 1_000],
  ["ms", /^(ms(ecs?)?|milli(s|seconds?))$/, 1],
  ["us", /^([uμ]s(ecs?)?|micro(s|seconds?))$/, 0.001],
] as const;

/**
 * Reads a duration in milliseconds: `250ms`, `10 sec`, `1m30s`, `1h30` or `00:01:30`. A number without a unit counts `bareMs`
 * milliseconds.
 */
export function readDuration(text: string, bareMs = 1): Reading {
  const bare = plain(text)
    .toLowerCase()
    .replace(/^pt(?=\d)/, "");

  const clock = /^(\d{1,2}):(\d{2})(?::(\d{2}))?$/.exec(bare);
  if (clock !== null) {
    const [, first = "", second = "", third] = clock;
    if (third === undefined) return `it can mean ${first}m${second}s or ${first}h${second}m`;
    return (Number(first) * 3_600 + Number(second) * 60 + Number(third)) * 1_000;
  }

  const alone = readNumber(bare);
  if (alone !== undefined && !/k$/.test(bare)) return typeof alone === "number" ? alone * bareMs : alone;

  return readTerms(bare);
}

/** An amount with its unit, or else the remaining text, which makes the duration invalid. */
const term = /(?:,|and)?\s*([\d.,_' ]*\d)\s*([a-zμ]*)\s*|.+/g;

/** Adds up amounts whose units get smaller, such as `1h 30m`. */
function readTerms(text: string): Reading {
  let totalMs = 0;
  let previousUnit = -1;

  for (const [, digits = "", name = ""] of text.matchAll(term)) {
    const amount = digits === "" ? undefined : readNumber(digits);
    // After hours come minutes: 1h30.
    const isImplied = name === "" && previousUnit >= 0;
    const unit = isImplied ? previousUnit + 1 : units.findIndex(([, names]) => names.test(name));
    const [, , unitMs] = units[unit] ?? [];
    if (unitMs === undefined || unit <= previousUnit || amount === undefined) return undefined;
    if (typeof amount === "string") return amount;

    totalMs += amount * unitMs;
    previousUnit = unit;
  }
  return previousUnit < 0 ? undefined : totalMs;
}

/** Finds a name in any spelling: `thinkTime` is also `think-time` or `ThinkTime`. */
export function findName<Name extends string>(text: string, names: readonly Name[]): Name | undefined {
  const letters = (name: string) => plain(name).toLowerCase().replace(/[-_ ]/g, "");
  return names.find((name) => name === text) ?? names.find((name) => letters(name) === letters(text));
}

/** The encoding of a text file. Editors and shells on Windows also write UTF-16. */
export function encodingOf([first, second]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  if ((first === 0xff && second === 0xfe) || second === 0) return "utf-16le";
  return (first === 0xfe && second === 0xff) || first === 0 ? "utf-16be" : "utf-8";
}

/** Replaces the comments of a JSON text, and commas before a closing bracket, by spaces. All offsets stay the same. */
export function plainJson(text: string): string {
  const blank = (part: string) => (part.startsWith('"') ? part : part.replace(/\S/g, " "));
  return text
    .replace(/"(?:\\.|[^"\\])*"|\/\/.*|\/\*[\s\S]*?\*\//g, blank)
    .replace(/"(?:\\.|[^"\\])*"|,(?=\s*[}\]])/g, blank);
}
