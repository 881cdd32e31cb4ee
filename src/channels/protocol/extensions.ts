/** What `simurgh/client` adds to the handshake and the long polling of Phoenix. */

/** Browsers hide the response to a refused handshake. With this param, a client asks to be refused with a close frame instead. */
export const REFUSAL_PARAM = "phx_refusal";

/** The param with which a page says which user it expects. Empty: none. */
export const USER_PARAM = "phx_user";

/** Why the server refuses such a page, and why the client rejects a push of the previous user. */
export const OTHER_USER = "another user has signed in";

/** The code of a refusal's close frame. Its reason is the one that the application has given, or empty. */
export const REFUSED_CODE = 4403;

/** The `accept` header that asks for binary messages and numbered posts. A param would end up in the application's `params`. */
export const POLL_ACCEPT = "application/json, application/vnd.simurgh+json";

/** A message in the answer to a poll. Bytes are in base64, as phoenix.js reads them. */
export type PolledMessage = string | { readonly binary: string };

/** Puts a rising number before a posted line. The session handles each number once, so the client can repeat a request that has failed. */
export function numberLine(line: string, number: number): string {
  return `[${number}]${line}`;
}

/** Matches such a number. It precedes JSON, or a binary push, whose base64 starts with `A`. */
export const LINE_NUMBER = /^\[(\d{1,15})\](?=[[A])/;
