/** Checks of what operators give. Each throws `room_input_invalid`. */

import { patternFault } from "../../channels/routes.js";
import { plainMessageOf, SimurghError } from "../../shared/errors.js";
import { isRecord, type Json } from "../../shared/json.js";
import { toState } from "../state/state.js";
import { InvalidState } from "../state/state-errors.js";
import { isSystemKey } from "../storage/system-keys.js";

const QUOTED_LENGTH_MAX = 40;

export function invalidInput(reason: string): SimurghError {
  return new SimurghError("room_input_invalid", reason);
}

/** A part of the input, for a message. */
export function shortened(text: string): string {
  return text.length > QUOTED_LENGTH_MAX ? `${text.slice(0, QUOTED_LENGTH_MAX)}…` : text;
}

export function requireText(name: string, value: unknown): string {
  if (typeof value !== "string") throw invalidInput(`${name} must be a string`);
  return value;
}

export function requireWhole(name: string, value: unknown, min = 0, max = Number.MAX_SAFE_INTEGER): number {
  if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max) return value;

  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
  throw invalidInput(`${name} must be a whole number ${range}`);
}

export function requireObject(name: string, value: unknown): Readonly<Record<string, unknown>> {
  if (!isRecord(value)) throw invalidInput(`${name} must be an object`);
  return value;
}

/** An object without other fields. A misspelt `key` or `jobs` would be lost silently. */
export function requireFields(
  name: string,
  value: unknown,
  known: readonly string[],
): Readonly<Record<string, unknown>> {
  const fields = requireObject(name, value);
  const unknown = Object.keys(fields).find((field) => !known.includes(field));
  if (unknown === undefined) return fields;

  throw invalidInput(`in ${name}, the field "${shortened(unknown)}" is none of ${known.join(", ")}`);
}

export function requireArray(name: string, value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw invalidInput(`${name} must be a list`);
  return value;
}

export function requireTopic(value: unknown): string {
  const topic = requireText("topic", value);
  if (isSystemKey(topic)) throw invalidInput(`${topic} belongs to the nodes and is not a room topic`);
  return topic;
}

export function requirePattern(value: unknown): string {
  const pattern = requireText("pattern", value);
  const fault = patternFault(pattern);
  if (fault !== undefined) throw invalidInput(fault);
  return pattern;
}

export function requireState(value: unknown): Json {
  if (value === undefined) throw invalidInput("state is missing");

  try {
    return toState(value);
  } catch (cause) {
    throw invalidInput(cause instanceof InvalidState ? cause.messageWithKeys() : plainMessageOf(cause));
  }
}
