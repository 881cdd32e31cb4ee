/** What a server says in its reply to the first heartbeat of a connection. */

import type { ServerLimits } from "./message-rate.js";

/** Simurgh always sends `frame_bytes`. Phoenix's response is empty. */
export interface Hello extends Partial<ServerLimits> {
  /** Empty for a guest. */
  readonly user_hash?: string;
  readonly identity?: readonly string[];
  /** These differ if the identity or a claim does. The hash is the first of them. */
  readonly claims?: readonly string[];
  readonly claims_hash?: string;
  /** Differs if any assign or a permission does. */
  readonly assigns_hash?: string;
  /** Whether the socket's `identity` option has made the identity, or all its clients have the same. */
  readonly identity_lasts?: boolean;
}

/** Whether the server has named one identity in both greetings. It has several names while a secret changes. */
export function isSameIdentity(one: Hello, other: Hello): boolean {
  return one === other || namesOf(one).some((name) => name !== undefined && namesOf(other).includes(name));
}

function namesOf({ identity = [], claims_hash, assigns_hash }: Hello): (string | undefined)[] {
  return [...identity, claims_hash, assigns_hash];
}

/** A server without users can't say more than the identity. */
export function isSameUser(one: Hello, other: Hello): boolean {
  return one.user_hash ? one.user_hash === other.user_hash : isSameIdentity(one, other);
}

export function haveOtherClaims(one: Hello, other: Hello): boolean {
  const [first, second] = [one, other].map(({ claims = [], claims_hash }) => [...claims, claims_hash]);
  return Boolean(one.claims_hash && other.claims_hash) && !first?.some((name) => second?.includes(name));
}
