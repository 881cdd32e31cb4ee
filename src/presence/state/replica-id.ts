/** Identifies one start of a node's tracker. After a restart, the node has a new id, which is greater as a string. */
export type ReplicaId = string & { readonly __replica: never };

const CHARS_MAX = 512;

/** Creates an id from the start time (wall clock), a random salt in base64url, and the name of the node. */
export function replicaId(name: string, startedAtMs: number, salt: string): ReplicaId {
  // All times have the same length, so that strings compare like times.
  return `${startedAtMs.toString(36).padStart(9, "0")}-${salt}@${name}` as ReplicaId;
}

export function isReplicaId(value: unknown): value is ReplicaId {
  return typeof value === "string" && value.length <= CHARS_MAX && /^[0-9a-z]{9}-[\w-]+@./.test(value);
}

export function nameOf(id: ReplicaId): string {
  return id.slice(id.indexOf("@") + 1);
}
