/**
 * `JSON.parse` cannot pause, and a megabyte of small objects with different keys takes it longer than a node may be busy. This parser
 * only finds the commas at which such a text can be cut. `JSON.parse` reads and checks each piece.
 */

import { put } from "./json.js";

/** Work that yields wherever it may pause. */
export type Steps<Result> = Generator<void, Result, void>;

/** A text with fewer objects, lists and keys is quick to parse, however long its strings are. */
const DENSE_FROM_MARKS = 10_000;
const MARKS = ["{", "[", ":"];

const PIECE_LENGTH = 16_000;

/** Whether a text, or its UTF-8, needs `parseInSteps`. */
export function isDense(json: {
  readonly length: number;
  indexOf(mark: string, from: number): number;
}): boolean {
  if (json.length < DENSE_FROM_MARKS) return false;

  let count = 0;
  for (const mark of MARKS) {
    for (let at = json.indexOf(mark, 0); at >= 0; at = json.indexOf(mark, at + 1)) {
      count++;
      if (count >= DENSE_FROM_MARKS) return true;
    }
  }
  return false;
}

/** A list or object that was cut, with the positions of its brackets. */
interface LargePart {
  readonly value: object;
  readonly start: number;
  readonly end: number;
}

/** Returns what `JSON.parse` would, or throws a `SyntaxError` where that would. */
export function* parseInSteps(text: string, pieceLength = PIECE_LENGTH): Steps<unknown> {
  const parser = new Parser(text, pieceLength);

  for (let at = 0; at < text.length; at = parser.scan(at)) yield;
  return parser.finish();
}

class Parser {
  readonly #text: string;
  readonly #pieceLength: number;
  /** The innermost last. */
  readonly #open: OpenPart[] = [];
  #root: LargePart | undefined = undefined;

  constructor(text: string, pieceLength: number) {
    this.#text = text;
    this.#pieceLength = pieceLength;
  }

  /** Reads about one piece. Returns the position after it. */
  scan(from: number): number {
    const text = this.#text;
    const until = Math.min(from + this.#pieceLength, text.length);
    let at = from;

    for (; at < until; at++) {
      const character = text[at];

      if (character === '"') at = endOfString(text, at);
      else if (character === ",") this.#open.at(-1)?.endItem(at);
      else if (character === "[" || character === "{")
        this.#open.push(new OpenPart(text, at, this.#pieceLength));
      // Closing a large part can parse a piece for each level that it is nested in.
      else if ((character === "]" || character === "}") && this.#close(at)) return at + 1;
    }
    return at;
  }

  /** Returns whether the part is large. A small one stays a part of its parent's text. */
  #close(at: number): boolean {
    const large = this.#open.pop()?.close(at);
    if (large === undefined) return false;

    // A second large part without a comma is an error, which the text around the first one shows.
    const parent = this.#open.at(-1);
    if (parent === undefined) this.#root ??= large;
    else parent.largeItem ??= large;
    return true;
  }

  finish(): unknown {
    if (this.#open.length > 0) throw new SyntaxError("a bracket is not closed");
    if (this.#root === undefined) return JSON.parse(this.#text);

    JSON.parse(textAround(this.#root, this.#text, 0, this.#text.length));
    return this.#root.value;
  }
}

/** A list or object whose closing bracket is still to come. */
class OpenPart {
  /** The value of the current item, if that was cut itself. */
  largeItem: LargePart | undefined = undefined;
  readonly #text: string;
  readonly #start: number;
  readonly #pieceLength: number;
  /** The items before `#unparsedFrom`. Undefined until the first cut. */
  #value: object | undefined = undefined;
  #unparsedFrom: number;
  #itemFrom: number;

  constructor(text: string, start: number, pieceLength: number) {
    this.#text = text;
    this.#start = start;
    this.#pieceLength = pieceLength;
    this.#unparsedFrom = start + 1;
    this.#itemFrom = start + 1;
  }

  /** `at` is the position of a comma. */
  endItem(at: number): void {
    if (at - this.#unparsedFrom >= this.#pieceLength) this.#cut(at);
    this.#itemFrom = at + 1;
  }

  close(end: number): LargePart | undefined {
    const start = this.#start;
    if (end - start <= this.#pieceLength || isBlank(this.#text.slice(start + 1, end))) return undefined;
    if (this.#text[end] !== this.#closingBracket()) throw new SyntaxError("the brackets do not match");

    return { value: this.#cut(end), start, end };
  }

  /** Parses the items before a comma or the closing bracket. Returns all items so far. */
  #cut(at: number): object {
    const { largeItem } = this;
    const from = this.#unparsedFrom;
    this.largeItem = undefined;
    this.#unparsedFrom = at + 1;

    if (largeItem === undefined) return this.#append(this.#parse(this.#text.slice(from, at)));
    if (from < this.#itemFrom) this.#append(this.#parse(this.#text.slice(from, this.#itemFrom - 1)));

    const single = this.#parse(textAround(largeItem, this.#text, this.#itemFrom, at));
    for (const key of Object.keys(single)) put(single, key, largeItem.value);
    return this.#append(single);
  }

  #parse(items: string): object {
    if (isBlank(items)) throw new SyntaxError("an item is missing");
    return JSON.parse(`${this.#text[this.#start]}${items}${this.#closingBracket()}`);
  }

  #append(piece: object): object {
    if (this.#value === undefined) this.#value = piece;
    else if (Array.isArray(this.#value) && Array.isArray(piece)) this.#value.push(...piece);
    else for (const key of Object.keys(piece)) put(this.#value, key, Reflect.get(piece, key));

    return this.#value;
  }

  #closingBracket(): string {
    return this.#text[this.#start] === "[" ? "]" : "}";
  }
}

/** A stretch of the text, with an empty list in place of a part that is parsed already. */
function textAround({ start, end }: LargePart, text: string, from: number, until: number): string {
  return `${text.slice(from, start)}[]${text.slice(end + 1, until)}`;
}

/** The position of the closing quote, or the end of the text. */
function endOfString(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === "\\" ? 2 : 1;
  return at;
}

function isBlank(text: string): boolean {
  return !/\S/.test(text);
}
