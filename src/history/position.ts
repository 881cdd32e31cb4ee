import { textHash } from "../shared/text-hash.js";

/**
 * A place in the log of a topic. The store changes the epoch whenever it may have lost messages, so two logs that have the same epoch at
 * the same offset are equal up to there.
 */
export interface Position {
  readonly epoch: string;
  /** Messages before and including this one; 0 before the first. */
  readonly offset: number;
}

/** Stands for the position of the latest message in `HistoryStore.resume`. */
export const LATEST = "";

const positionLengthMax = 32;

const pattern = /^([a-z][0-9a-z]{0,19})-(0|[1-9a-z][0-9a-z]{0,9})$/;

export function isSamePosition(a: Position, b: Position): boolean {
  return a.offset === b.offset && a.epoch === b.epoch;
}

/** The position as clients keep it: letters, digits and one hyphen. */
export function formatPosition({ epoch, offset }: Position): string {
  return `${epoch}-${offset.toString(36)}`;
}

/** Reads a position that a client sent. Undefined when it is malformed. */
export function parsePosition(text: string): Position | undefined {
  if (text.length > positionLengthMax) return undefined;

  const [, epoch, digits] = pattern.exec(text) ?? [];
  if (epoch === undefined || digits === undefined) return undefined;
  return { epoch, offset: Number.parseInt(digits, 36) };
}

/** A position for the application, which may store it as a limit. It names its topic, so that a mix-up is noticed. */
export function withTopic(position: string, topic: string): string {
  return `${position}.${textHash(topic).toString(36)}`;
}

/** Reverses `withTopic`. Any other text stays as it is. */
export function withoutTopic(text: string): string {
  return text.replace(/(?<=^[a-z][0-9a-z]*-[0-9a-z]+)\.[0-9a-z]{1,7}$/, "");
}
