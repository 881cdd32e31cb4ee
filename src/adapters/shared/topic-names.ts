import { createHash, createHmac } from "node:crypto";
import type { BrokerSettings } from "./broker-options.js";

/** Characters that no broker treats specially. All others are escaped. */
const safe = /^[A-Za-z0-9_:/@+-]+$/;
const unsafe = /[^A-Za-z0-9_:/@+-]/g;

/** Longer topics are hashed, because brokers keep names in memory and limit their length. */
const plainLengthMax = 200;

/** Length of the hash of the secret in all names: 96 bits. */
const secretHashChars = 16;

/** The prefix of all names. It differs for clusters with different secrets. */
export function clusterPrefix({ prefix, secret }: BrokerSettings, separator: string): string {
  if (secret === undefined) return prefix;
  const hash = createHmac("sha256", secret).update("names at a broker").digest("base64url");
  return `${prefix}${separator}${hash.slice(0, secretHashChars)}`;
}

/** Escapes one UTF-16 unit, so that unpaired surrogates, which topics may contain, stay distinct. */
function escapeUnit(unit: string): string {
  return `=${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/** Escapes a string. The result is never empty, and differs for different strings. */
export function escapeName(text: string): string {
  if (safe.test(text)) return text;
  return text === "" ? "=" : text.replace(unsafe, escapeUnit);
}

/** Returns a function that maps topics to names at the broker. Names are unique, and no name is a pattern. */
export function topicNames(prefix: string, separator: string): (topic: string) => string {
  return (topic) => {
    const text = topic.length > plainLengthMax ? undefined : escapeName(topic);
    if (text !== undefined && text.length <= plainLengthMax) return [prefix, "t", text].join(separator);

    // UTF-8 would map all unpaired surrogates to the same bytes.
    const hash = createHash("sha256").update(topic, "utf16le").digest("base64url");
    return [prefix, "h", hash].join(separator);
  };
}

/** The source of a pattern for the last part of a name of `topicNames`: an escaped topic, or a hash. */
export const NAME_END_PATTERN = `[A-Za-z0-9_:/@+=-]{1,${plainLengthMax}}`;

/** What the escaped form of each text with this beginning begins with. */
export function escapeBeginning(beginning: string): string {
  return beginning.replace(unsafe, escapeUnit);
}

/** Reverses `escapeName`. */
export function unescapeName(name: string): string {
  if (name === "=") return "";
  return name.replace(/=([0-9a-f]{4})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
}
