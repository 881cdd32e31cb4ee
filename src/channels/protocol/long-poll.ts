/** What `simurgh/client` adds to the long polling of Phoenix. */

/** Its `accept` header, which asks for binary messages and for numbered posts. Unlike a param, it doesn't reach the application's `connect`. */
export const POLL_ACCEPT = "application/json, application/vnd.simurgh+json";

/** A message in the answer to a poll. Bytes are in base64, as phoenix.js reads them. */
export type PolledMessage = string | { readonly binary: string };

/** Puts a rising number before a posted line. The session handles each number once, so the client can repeat a request that has failed. */
export function numberLine(line: string, number: number): string {
  return `[${number}]${line}`;
}

/** Matches such a number. It precedes JSON, or a binary push, whose base64 starts with `A`. */
export const LINE_NUMBER = /^\[(\d{1,15})\](?=[[A])/;
