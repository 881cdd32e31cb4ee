import { readRules } from "../auth/jwt/rules.js";
import type { JwtSurroundings } from "../auth/jwt/surroundings.js";
import { invalidOption, type TokenVerifier } from "../auth/token.js";
import type { JwtOptions } from "../options/jwt-options.js";
import { refuseExtra } from "../options/option-checks.js";
import { loadPackage } from "../shared/load-package.js";
import { systemClock } from "./clock.js";
import { guardLogger, lineLogger } from "./logger.js";
import { noteTokenSecrets } from "./made-up-key.js";

/** Options of `jwt`. */
export type SystemJwtOptions = JwtOptions & Partial<JwtSurroundings>;

/**
 * Verifies JSON Web Tokens, for the `auth` of a socket. Create one verifier and reuse it, because it caches the keys.
 * Throws `token_config_invalid` for invalid or unsafe options. The package `jose` is loaded when the endpoint starts.
 *
 * @example
 * ```ts
 * import { jwt } from "simurgh/jwt";
 *
 * const verifier = jwt({
 *   jwksUrl: "https://auth.example.com/.well-known/jwks.json",
 *   issuer: "https://auth.example.com/",
 *   audience: "chat",
 * });
 *
 * socket({ auth: { verifier } });
 * ```
 */
export function jwt(options: SystemJwtOptions): TokenVerifier;
export function jwt(options: SystemJwtOptions, extra?: unknown): TokenVerifier {
  refuseExtra("jwt", extra, invalidOption);

  const { clock = systemClock, logger: given, ...own } = options;
  const rules = readRules(own);
  noteTokenSecrets(own.secret);

  let loading: Promise<TokenVerifier> | undefined;
  const load = (fromEndpoint = lineLogger()) => {
    const logger = given ? guardLogger(given) : fromEndpoint;
    loading ??= loadPackage("jose", () => import("../auth/jwt/jwt-verifier.js")).then(
      ({ createJwtVerifier }) => createJwtVerifier(rules, { clock, logger }),
    );
    return loading;
  };

  return {
    start: async (logger) => void (await load(logger)),
    verify: async (token) => (await load()).verify(token),
  };
}
