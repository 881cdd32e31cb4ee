import { randomBytes } from "node:crypto";

interface MadeUpKey {
  readonly key: string;
  isInUse: boolean;
}

// A global symbol, because the application can have its own copy of this package.
const property = Symbol.for("simurgh.madeUpKey");
// TypeScript does not know the property.
const holder = globalThis as { [property]?: MadeUpKey };

/** Creates the `secretKeyBase` of a node that was started without a secret. No other process has this key. */
export function makeUpKey(): string {
  const key = randomBytes(32).toString("base64url");
  holder[property] = { key, isInUse: false };
  return key;
}

/** Call it with the secrets with which tokens will be signed or verified. */
export function noteTokenSecrets(secrets: unknown): void {
  const madeUp = holder[property];
  if (madeUp !== undefined && [secrets].flat().includes(madeUp.key)) madeUp.isInUse = true;
}

/** Whether this process has tokens that depend on the key of {@link makeUpKey}. */
export function isMadeUpKeyInUse(): boolean {
  return holder[property]?.isInUse === true;
}
