import { type Json, mapTexts } from "../json.js";
import { fillTemplate, type TemplateValues } from "./template.js";

/** The values of the placeholders in one message. */
export interface PayloadValues extends TemplateValues {
  readonly stamp: string;
  /** Creates the object that replaces `{message}`. */
  message(): Json;
  /** Returns a number from 0 to below 1. */
  random(): number;
}

const varying = /\{(number|text|choice):([^}]*)\}/g;
const onlyNumber = /^\{number:[^}]*\}$/;
const textLengthMax = 1_000_000;
const letters = "abcdefghijklmnopqrstuvwxyz";

/** Replaces the placeholders in a payload for which {@link placeholderFault} has found no fault. */
export function fillPayload(payload: Json, values: PayloadValues): Json {
  return mapTexts(payload, (text) => {
    if (text === "{message}") return values.message();

    const drawn = text.replace(varying, (_, kind: string, given: string) => draw(kind, given, values.random));
    if (onlyNumber.test(text)) return Number(drawn);
    return fillTemplate(drawn.replaceAll("{stamp}", values.stamp), values);
  });
}

function draw(kind: string, given: string, random: () => number): string {
  const between = (min: number, max: number) => min + Math.floor(random() * (max - min + 1));

  if (kind === "choice") {
    const choices = given.split("|");
    return choices[between(0, choices.length - 1)] ?? "";
  }

  const [min, max] = rangeOf(given) ?? [0, 0];
  const number = between(min, max);
  if (kind === "number") return String(number);
  return Array.from({ length: number }, () => letters[between(0, letters.length - 1)]).join("");
}

/** Reads `1..100`, or `5` for `5..5`. */
function rangeOf(text: string): [min: number, max: number] | undefined {
  const [, min, max = min] = /^(-?\d{1,15})(?:\.\.(-?\d{1,15}))?$/.exec(text) ?? [];
  if (min === undefined || Number(min) > Number(max)) return undefined;
  return [Number(min), Number(max)];
}

/** What was expected in place of the first invalid placeholder. */
export function placeholderFault(payload: Json): string | undefined {
  for (const text of textsOf(payload)) {
    for (const [whole, kind = "", given = ""] of text.matchAll(varying)) {
      const expected = expectedForm(kind, given);
      if (expected !== undefined) return `${expected} in place of ${whole}`;
    }
  }
  return undefined;
}

function expectedForm(kind: string, given: string): string | undefined {
  if (kind === "choice") {
    const isValid = given !== "" && !given.includes("{");
    return isValid ? undefined : "plain strings such as {choice:red|green}";
  }

  const range = rangeOf(given);
  if (kind === "number") return range === undefined ? "whole numbers such as {number:1..100}" : undefined;

  const isLength = range !== undefined && range[0] >= 0 && range[1] <= textLengthMax;
  return isLength ? undefined : `lengths of up to ${textLengthMax} such as {text:5..80}`;
}

/** Whether a payload has the object `{message}`. */
export function hasMessage(payload: Json): boolean {
  return textsOf(payload).includes("{message}");
}

/** Whether the messages with this payload have a stamp, by which their deliveries are recognized. */
export function hasStamp(payload: Json): boolean {
  return hasMessage(payload) || textsOf(payload).some((text) => text.includes("{stamp}"));
}

function textsOf(value: Json): string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(textsOf) : [];
}
