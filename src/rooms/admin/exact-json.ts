/** Finds what `JSON.parse` changes silently. Node 20 does not give a reviver the source of a value. */

import { significantDigits } from "../../shared/large-integers.js";
import { invalidInput, shortened } from "./input-checks.js";

/** The most digits that `toPrecision` gives. */
const DIGITS_MAX = 100;

/** Throws `room_input_invalid` for a number that is rounded, or a duplicate field. The text MUST be valid JSON. */
export function requireExactJson(text: string): void {
  const tokens = /["{}:]|\d[\d.e+-]*/gi;
  const fieldsOfOpenObjects: Set<string>[] = [];
  let lastString = "";

  for (let found = tokens.exec(text); found !== null; found = tokens.exec(text)) {
    const { 0: token, index } = found;

    switch (token) {
      case '"':
        tokens.lastIndex = endOfString(text, index);
        lastString = text.slice(index, tokens.lastIndex);
        break;

      case "{":
        fieldsOfOpenObjects.push(new Set());
        break;

      case "}":
        fieldsOfOpenObjects.pop();
        break;

      case ":": {
        const fields = fieldsOfOpenObjects.at(-1);
        const field: string = JSON.parse(lastString);
        if (fields?.has(field)) throw faultAt(text, index, `the field "${shortened(field)}" appears twice`);
        fields?.add(field);
        break;
      }

      default: {
        if (isExact(token)) break;

        const sign = text[index - 1] === "-" ? "-" : "";
        const change = `the number ${sign}${shortened(token)} would become ${sign}${Number(token)}`;
        throw faultAt(text, index, `${change}: write it as a string, or round it`);
      }
    }
  }
}

/** The position after the closing quote. A regular expression would overflow its stack in a long string. */
function endOfString(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === "\\" ? 2 : 1;
  return at + 1;
}

function isExact(literal: string): boolean {
  const value = Number(literal);
  if (String(value) === literal) return true;
  if (!Number.isFinite(value)) return false;

  const digits = significantDigits(literal);
  if (digits === significantDigits(String(value))) return true;

  // Other languages print the same fraction with more digits: 0.1 as 0.10000000000000001.
  if (Number.isInteger(value) || digits.length > DIGITS_MAX) return false;
  return digits === significantDigits(value.toPrecision(digits.length));
}

/** An import names the line itself. */
function faultAt(text: string, index: number, reason: string): Error {
  if (!text.includes("\n")) return invalidInput(reason);
  return invalidInput(`line ${text.slice(0, index).split("\n").length}: ${reason}`);
}
