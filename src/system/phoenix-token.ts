import {
  createPhoenixToken,
  type PhoenixToken,
  type PhoenixTokenOptions,
} from "../auth/phoenix-token/phoenix-token.js";
import { systemClock } from "./clock.js";
import { noteTokenSecrets } from "./made-up-key.js";

/** Options of {@link phoenixToken}. The clock defaults to that of the system. */
export type SystemPhoenixTokenOptions = Omit<PhoenixTokenOptions, "clock"> &
  Partial<Pick<PhoenixTokenOptions, "clock">>;

/**
 * Signs and verifies the tokens of `Phoenix.Token`. Create one instance per salt and reuse it.
 *
 * @example
 * ```ts
 * const tokens = phoenixToken({ secret: process.env.SECRET_KEY_BASE ?? "", salt: "user" });
 * ```
 */
export function phoenixToken(options: SystemPhoenixTokenOptions): PhoenixToken {
  noteTokenSecrets(options.secret);
  return createPhoenixToken({ clock: systemClock, ...options });
}
