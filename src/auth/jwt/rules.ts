import type { JwtOptions } from "../../options/jwt-options.js";
import { refuseUnset } from "../../options/option-checks.js";
import { tokenTables } from "../../options/option-tables.js";
import { readOptions } from "../../options/read-options.js";
import { invalidOption } from "../token.js";
import { isJwtAlgorithm, isSecretAlgorithm, type JwtAlgorithm, jwtAlgorithms } from "./algorithms.js";
import { publicKeys, secretKeys } from "./given-keys.js";

/** What a verifier needs to know. `checks` are those that jose makes with every token. */
export type JwtRules = ReturnType<typeof readRules>;

/** Checks the options, before `jose` is loaded. Throws `token_config_invalid` for invalid or unsafe ones. */
export function readRules(options: JwtOptions) {
  const known = readOptions(tokenTables.jwt, options, { error: invalidOption });
  const { secret, publicKeys: given, jwksUrl, issuer, audience, type, clockToleranceS = 5 } = known;

  const hasPublic = given !== undefined || jwksUrl !== undefined;
  if (!secret && !hasPublic) throw invalidOption("there is no key: set secret, publicKeys or jwksUrl");
  if (given !== undefined && jwksUrl !== undefined)
    throw invalidOption("set publicKeys or jwksUrl, not both");
  // A public issuer signs tokens for many audiences with the keys of one URL.
  if (jwksUrl !== undefined && (issuer === undefined || audience === undefined))
    throw invalidOption("jwksUrl requires issuer and audience; false allows any");
  refuseUnset("jwt()", options, ["issuer", "audience"], "set it, or pass false to allow any", invalidOption);
  refuseUnset("jwt()", options, ["type"], "to allow any, leave it out", invalidOption);
  if (!Number.isFinite(clockToleranceS) || clockToleranceS < 0)
    throw invalidOption("clockToleranceS must be a number of at least 0");

  const algorithms = chooseAlgorithms(known.algorithms, Boolean(secret), hasPublic);
  return {
    algorithms,
    secrets: secretKeys(secret, algorithms),
    findPublic: given === undefined ? undefined : publicKeys(given),
    jwksUrl: jwksUrl === undefined ? undefined : safeUrl(jwksUrl),
    jwks: known.jwks ?? {},
    checks: {
      ...names("issuer", issuer),
      ...names("audience", audience),
      ...(type === undefined ? {} : { typ: type }),
      requiredClaims: known.expiryRequired ? ["exp"] : [],
      clockTolerance: clockToleranceS,
    },
  };
}

function chooseAlgorithms(
  asked: readonly JwtAlgorithm[] | undefined,
  hasSecret: boolean,
  hasPublic: boolean,
): ReadonlySet<JwtAlgorithm> {
  const hasKey = (name: JwtAlgorithm) => (isSecretAlgorithm(name) ? hasSecret : hasPublic);
  if (asked === undefined)
    return new Set(jwtAlgorithms.filter((one) => hasKey(one) && one !== "HS384" && one !== "HS512"));

  for (const name of asked) {
    if (!isJwtAlgorithm(name)) throw invalidOption(`${JSON.stringify(name)} is not a supported algorithm`);
    if (!hasKey(name)) throw invalidOption(`there is no key for ${name}`);
  }
  if (asked.length === 0) throw invalidOption("algorithms must not be empty");
  return new Set(asked);
}

function names(
  option: "issuer" | "audience",
  value: string | readonly string[] | false | undefined,
): { readonly [name in typeof option]?: string[] } {
  if (value === undefined || value === false) return {};

  const list = typeof value === "string" ? [value] : [...value];
  if (list.length > 0 && list.every((one) => typeof one === "string" && one !== ""))
    return { [option]: list };
  throw invalidOption(`${option} must be a string, a list of strings, or false`);
}

/** Checks the URL of an issuer's keys. */
function safeUrl(text: string | URL): URL {
  if (!URL.canParse(String(text))) throw invalidOption("jwksUrl is not a URL");
  const url = new URL(text);
  // `fetch` would refuse them, and repeat them in its error.
  if (url.username !== "" || url.password !== "") throw invalidOption("jwksUrl contains credentials");

  // Without TLS, an attacker on the network path could replace the keys.
  const isLocal = /^(localhost|\[::1\]|127\.\d+\.\d+\.\d+)$/.test(url.hostname);
  if (url.protocol !== "https:" && !isLocal) throw invalidOption("jwksUrl is not https:");
  return url;
}
