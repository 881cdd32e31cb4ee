import { isRecord } from "../../shared/json.js";
import type { NodeFrame } from "./frames.js";

const headBytes = 4;

interface WithData {
  readonly kind?: string;
  readonly data?: unknown;
}

/** Replaces the payloads of a frame, in order. */
function replacePayloads(
  frame: WithData & { readonly entries?: readonly WithData[] },
  replace: (data: unknown) => unknown,
): object {
  const replaceOne = (one: WithData) => (one.data === undefined ? one : { ...one, data: replace(one.data) });
  if (frame.entries === undefined) return replaceOne(frame);
  return { ...frame, entries: frame.entries.map(replaceOne) };
}

/** Writes a frame as the length of its JSON, the JSON with the length of each payload, and the payloads. */
export function encodeNodeFrame(topic: string, frame: NodeFrame): Uint8Array {
  const payloads: Uint8Array[] = [];
  const withLengths = replacePayloads(frame, (data) => {
    const payload = data as Uint8Array; // Frames have no other data.
    payloads.push(payload);
    return payload.length;
  });
  const json = Buffer.from(JSON.stringify({ topic, frame: withLengths }));
  const head = Buffer.allocUnsafe(headBytes);
  head.writeUInt32BE(json.length);
  return Buffer.concat([head, json, ...payloads]);
}

/** Undefined when the bytes are malformed. */
export function decodeNodeFrame(
  bytes: Uint8Array,
): { readonly topic: string; readonly frame: NodeFrame } | undefined {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  try {
    let offset = headBytes + buffer.readUInt32BE(0);
    const whole: unknown = JSON.parse(buffer.toString("utf8", headBytes, offset));
    if (!isRecord(whole) || typeof whole.topic !== "string" || !isNodeFrame(whole.frame)) return undefined;
    const frame = replacePayloads(whole.frame, (length) => {
      offset += Number(length);
      // A copy: the payload may outlive the buffer that it came in.
      return new Uint8Array(buffer.subarray(offset - Number(length), offset));
    });
    // All fields are checked, and the lengths are replaced by the payloads.
    return offset === bytes.length ? { topic: whole.topic, frame: frame as NodeFrame } : undefined;
  } catch {
    return undefined;
  }
}

type Check = (value: unknown) => boolean;

const text: Check = (value) => typeof value === "string";
const flag: Check = (value) => typeof value === "boolean";
const count: Check = (value) => Number.isSafeInteger(value) && Number(value) >= 0;
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value);
const list =
  (check: Check): Check =>
  (value) =>
    Array.isArray(value) && value.every(check);
const record =
  (fields: Readonly<Record<string, Check>>): Check =>
  (value) =>
    isRecord(value) && Object.entries(fields).every(([name, check]) => check(value[name]));
const position = record({ epoch: text, offset: count });
const view = record({
  incarnation: text,
  isLeaving: flag,
  linked: list(text),
  missing: list(text),
  ping: count,
  pong: count,
});
const entries = list(record({ epoch: text, id: text, data: optional(count) }));

/** Payloads are still lengths. */
const checks: Readonly<Record<NodeFrame["kind"], Check>> = {
  available: record({ isAvailable: flag, view }),
  lead: record({ epoch: text }),
  follow: record({ epoch: optional(text), isMember: flag, at: optional(position), entries }),
  fetch: record({ at: optional(position) }),
  log: record({ epoch: optional(text), after: position, entries, terms: optional(list(position)) }),
  push: record({ id: text, data: count }),
  ack: record({ at: position }),
  keep: record({}),
  leave: record({ at: optional(position) }),
};

function isNodeFrame(value: unknown): value is NodeFrame {
  return Object.entries(checks).some(
    ([kind, check]) => isRecord(value) && value.kind === kind && check(value),
  );
}
