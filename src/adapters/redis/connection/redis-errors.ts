import { plainReasonOf, reasonOf } from "../../../shared/connect-error.js";
import type { ErrorClass } from "../../shared/error-class.js";
import { redisPackage } from "./redis-package.js";

/**
 * Error replies after which only another connection can help: the server has another role, lost the scripts or the login of this one,
 * or is the wrong one of a cluster. Redis 6 repeats such an error inside that of a script.
 */
const isOutdated = /(^|: -)(READONLY|MASTERDOWN|LOADING|NOSCRIPT|NOAUTH)|^MOVED/;

/** Another attempt to connect would fail alike. Other replies to a new connection, such as "too many clients", pass. */
const isWrongLogin = /^(WRONGPASS|NOAUTH|NOPERM|ERR AUTH|ERR invalid password|ERR Client sent AUTH)/;

/** Classifies the error of a command or a login. */
export function errorClassOf(error: unknown, request: "command" | "login" = "command"): ErrorClass {
  if (request === "login") return isWrongLogin.test(reasonOf(error)) ? "refused" : "unreachable";

  if (!(error instanceof redisPackage.ErrorReply) || isOutdated.test(error.message)) return "unreachable";
  return error.message.startsWith("TRYAGAIN") ? "again" : "refused";
}

/** The reason for a refusal, with its fix if that is known. */
export function explain(error: unknown): string {
  const reason = reasonOf(error);
  if (!/(^|: -)OOM /.test(reason)) return reason;

  return `Redis is full; raise maxmemory, because even ending or erasing a room needs space (${reason})`;
}

/** Whether Redis only refused a command that is not retried, for example without memory. The link can stay. */
export function isRefusedCommand(error: unknown): boolean {
  return errorClassOf(error) !== "unreachable";
}

/** Whether the rules of the user lack a command, a key or a channel. */
export function isNotPermitted(error: unknown): boolean {
  return plainReasonOf(error).startsWith("NOPERM");
}

/** In a Redis Cluster: the `host:port` of the server that has the keys, if the error names it. */
export function movedTo(error: unknown): string | undefined {
  return /^MOVED \d+ (\S+)/.exec(reasonOf(error))?.[1];
}
