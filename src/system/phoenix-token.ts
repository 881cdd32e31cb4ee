import {
  createPhoenixToken,
  type PhoenixToken,
  type PhoenixTokenOptions,
} from "../auth/phoenix-token/phoenix-token.js";
import { invalidOption } from "../auth/token.js";
import { refuseExtra } from "../options/option-checks.js";
import { systemClock } from "./clock.js";
import { noteTokenSecrets } from "./made-up-key.js";

/** Options of {@link phoenixToken}. The clock defaults to that of the system. */
export type SystemPhoenixTokenOptions = Omit<PhoenixTokenOptions, "clock"> &
  Partial<Pick<PhoenixTokenOptions, "clock">>;

/** When an endpoint of this process last revoked tokens. */
let revokedAtMs = 0;

export function noteRevocation(): void {
  revokedAtMs = systemClock.now();
}

/**
 * Signs and verifies the tokens of `Phoenix.Token`. Create one instance per salt and reuse it.
 *
 * @example
 * ```ts
 * const tokens = phoenixToken({ secret: process.env.SECRET_KEY_BASE ?? "", salt: "user" });
 * ```
 */
export function phoenixToken(options: SystemPhoenixTokenOptions): PhoenixToken;
export function phoenixToken(options: SystemPhoenixTokenOptions, extra?: unknown): PhoenixToken {
  refuseExtra("phoenixToken", extra, invalidOption);
  noteTokenSecrets(options.secret);
  const tokens = createPhoenixToken({ clock: systemClock, ...options });

  return {
    verify: tokens.verify,
    sign(data, signOptions) {
      // A revocation includes the tokens of its own millisecond, so a token that follows it needs the next one.
      if (systemClock.now() === revokedAtMs) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
      return tokens.sign(data, signOptions);
    },
  };
}
