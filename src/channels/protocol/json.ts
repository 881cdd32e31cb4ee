import { isRecord } from "../../shared/json.js";
import { parseInSteps, type Steps } from "../../shared/json-in-steps.js";
import { parseKeepingDigits, quoteLargeIntegers } from "../../shared/large-integers.js";
import { isTooDeep } from "./json-depth.js";
import { checkMessage, type Message, ProtocolFault, type Ref } from "./message.js";

/** Parses JSON of a client. Throws a {@link ProtocolFault}. */
export function parseJson(text: string): unknown {
  checkDepth(text);
  try {
    return parseKeepingDigits(text);
  } catch {
    throw new ProtocolFault("not JSON");
  }
}

/** Like `parseJson`. */
export function* parseJsonInSteps(text: string): Steps<unknown> {
  checkDepth(text);
  try {
    return yield* parseInSteps(quoteLargeIntegers(text));
  } catch {
    throw new ProtocolFault("not JSON");
  }
}

function checkDepth(text: string): void {
  if (isTooDeep(text)) throw new ProtocolFault("JSON nested too deep");
}

/** Decodes `[join_ref, ref, topic, event, payload]`. Throws a {@link ProtocolFault}. */
export function decodeV2(text: string, parse = parseJson): Message {
  const fields = parse(text);
  if (!Array.isArray(fields) || fields.length < 5) {
    throw new ProtocolFault("not a JSON array of five elements");
  }

  const [joinRef, ref, topic, event, payload] = fields;
  return checkMessage({ joinRef, ref, topic, event, payload });
}

/** Decodes `{topic, event, payload, ref}` with an optional `join_ref`. Throws a {@link ProtocolFault}. */
export function decodeV1(text: string, parse = parseJson): Message {
  const fields = parse(text);
  if (!isRecord(fields)) throw new ProtocolFault("not a JSON object");
  for (const key of ["event", "payload", "ref"]) {
    if (!Object.hasOwn(fields, key)) throw new ProtocolFault(`JSON object without ${key}`);
  }

  const { join_ref: joinRef = null, ref, topic = null, event, payload } = fields;
  return checkMessage({ joinRef, ref, topic, event, payload });
}

/** Encodes `[join_ref, ref, topic, event, payload]`. The payload is JSON. */
export function encodeV2(joinRef: Ref, ref: Ref, topic: string, event: string, payload: string): string {
  return `[${quote(joinRef)},${quote(ref)},${quote(topic)},${quote(event)},${payload}]`;
}

/** Encodes `{topic, event, payload, ref}`. The payload is JSON. */
export function encodeV1(ref: Ref, topic: string, event: string, payload: string): string {
  return `{"topic":${quote(topic)},"event":${quote(event)},"payload":${payload},"ref":${quote(ref)}}`;
}

const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const TILDE = 0x7e;

/** As `JSON.stringify`, but faster for short texts. */
export function quote(value: Ref): string {
  if (typeof value !== "string") return JSON.stringify(value);

  for (let i = 0; i < value.length; i++) {
    const code = value.charCodeAt(i);
    if (code < SPACE || code === QUOTE || code === BACKSLASH || code > TILDE) return JSON.stringify(value);
  }
  return `"${value}"`;
}
