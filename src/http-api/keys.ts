import { createHash, timingSafeEqual } from "node:crypto";
import { matches, patternFault } from "../channels/routes.js";
import { invalid, refuseUnset, requireList } from "../options/option-checks.js";
import { checkOptionsOf } from "../options/read-options.js";
import { type ApiAction, actions, requireActions, type ServerCaller } from "./caller.js";

/** A key of the HTTP API. */
export interface ApiKey {
  /** At least 20 bytes. */
  readonly key: string;
  /** Default: all but those that begin with `rooms/`. */
  readonly actions?: readonly ApiAction[];
  /** Patterns such as `chat:*`, for all actions that have a topic. Default: all topics. */
  readonly topics?: readonly string[];
  /** Patterns such as `order_*`, for the events of `broadcast` and the actions of rooms in `call`. Default: all. */
  readonly events?: readonly string[];
}

const KEY_BYTES_MIN = 20;
const VISIBLE_ASCII = /^[\x21-\x7e]+$/;

/** Returns a function that finds the server with a key. Throws `endpoint_config_invalid`, without the key in the message. */
export function keyFinder(
  option: string,
  keys: readonly (string | ApiKey)[],
): (secret: string) => ServerCaller | undefined {
  const servers = requireList(option, keys).map((key, index) => {
    const server = readKey(`${option}[${index}]`, key);
    return { server, digest: digestOf(server.secret) };
  });

  return (secret) => {
    // Digests have equal lengths, so the time of the comparison says nothing about a key.
    const given = digestOf(secret);
    return servers.find(({ digest }) => timingSafeEqual(digest, given))?.server;
  };
}

function readKey(name: string, given: string | ApiKey): ServerCaller {
  const options: Partial<ApiKey> = typeof given === "string" ? { key: given } : (given ?? {});
  const { key, actions: allowed = actions, topics = ["*"], events = ["*"] } = options;

  if (typeof key !== "string" || key.length < KEY_BYTES_MIN || !VISIBLE_ASCII.test(key)) {
    throw invalid(
      `${name} must have at least ${KEY_BYTES_MIN} visible ASCII characters, with no spaces or line breaks`,
    );
  }
  checkOptionsOf(name, options, { key: true, actions: true, topics: true, events: true });
  refuseUnset(name, options, ["actions", "topics", "events"], "to allow all, leave it out");

  return {
    kind: "server",
    secret: key,
    actions: requireActions(`${name}.actions`, allowed),
    allowsTopic: compilePatterns(`${name}.topics`, topics),
    allowsEvent: compilePatterns(`${name}.events`, events),
  };
}

function compilePatterns(name: string, patterns: readonly string[]): (text: string) => boolean {
  const fault = requireList(name, patterns).map(patternFault).find(Boolean);
  if (fault !== undefined) throw invalid(`${name}: ${fault}`);

  return (text) => patterns.some((pattern) => matches(pattern, text));
}

function digestOf(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
