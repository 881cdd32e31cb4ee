import { bodyCharsMax, nameCharsMax } from "../limits.js";

/** A message as the page shows it. Only those that a chat's own handler has broadcast are sure to have all fields. */
export interface Message {
  readonly id: string | undefined;
  readonly name: string;
  readonly body: string;
  readonly node: string | undefined;
  readonly at: Date | undefined;
}

/** Maximum length of an id, a node's name or a time, in code points. */
export const labelCharsMax = 100;

/**
 * Reads the payload of `new_msg`. Undefined: it has no text.
 *
 * The channel's types describe only its own broadcasts. The dashboard, the HTTP API or another release can send any payload, and the
 * history repeats it for an hour, so nothing else in the page uses a payload unchecked.
 */
export function readMessage(payload: unknown): Message | undefined {
  const fields: Record<string, unknown> = Object(payload);
  const body = readText(fields.body, bodyCharsMax);
  if (body === undefined) return undefined;

  return {
    id: readText(fields.id, labelCharsMax),
    name: readText(fields.name, nameCharsMax) ?? "Server",
    body,
    node: readText(fields.node, labelCharsMax),
    at: readTime(fields.at),
  };
}

/** Shortens a text to `charsMax` code points and an ellipsis. Undefined: it's blank, or not a string. */
export function readText(value: unknown, charsMax: number): string | undefined {
  if (typeof value !== "string" || value.trim() === "") return undefined;

  // A code point has up to two units.
  const chars = Array.from(value.slice(0, 2 * charsMax + 1));
  return chars.length > charsMax ? `${chars.slice(0, charsMax).join("")}…` : value;
}

function readTime(value: unknown): Date | undefined {
  const ms = Date.parse(readText(value, labelCharsMax) ?? "");
  return Number.isNaN(ms) ? undefined : new Date(ms);
}
