import { isUtf8 } from "node:buffer";
import { isTooDeep, nestingMax } from "../channels/protocol/json-depth.js";
import type { EndpointCore } from "../endpoint/endpoint.js";
import type { HttpAnswer } from "../shared/http-answer.js";
import { isRecord } from "../shared/json.js";
import { quoteLargeIntegers } from "../shared/large-integers.js";
import type { MaybePromise } from "../shared/result.js";
import { type Handshake, header } from "../sockets/connect-request.js";
import type { ApiAction, Caller } from "./caller.js";
import { ApiFailure, badBody, notFound } from "./failure.js";
import type { IdempotencyKeys } from "./idempotency-keys.js";

/** A request of a known caller, as the handler of its action receives it. */
export interface Call extends Pick<Handshake, "headers"> {
  readonly core: EndpointCore;
  readonly idempotencyKeys: IdempotencyKeys;
  readonly caller: Caller;
  readonly body: Uint8Array;
  /** The path below that of the API. */
  readonly path: string;
  /** The segments of the path after the name of the action, decoded. */
  readonly segments: readonly string[];
  readonly query: URLSearchParams;
}

export interface Route {
  readonly method: "GET" | "POST";
  readonly handle: (call: Call) => MaybePromise<HttpAnswer>;
  /** For a key that allows the route. Default: 1 MB. */
  readonly bodyBytesMax?: number;
}

/** The request was accepted; its effect spreads through the cluster. */
export const ACCEPTED: HttpAnswer = { status: 202 };

const IDEMPOTENCY_KEY_LENGTH_MAX = 255;

/** A character that the publisher has percent-encoded: the bytes of its UTF-8, or one byte. */
const ENCODED_CHARACTER = /%[c-f][0-9a-f](%[89ab][0-9a-f]){1,3}|%[0-9a-f]{2}/gi;

/** What a proxy leaves of a topic in a path, if it decodes the slashes and merges them. */
function withSingleSlashes(topic: string): string {
  return topic.split("/").filter(Boolean).join("/");
}

/** The topic of a path such as `/history/TOPIC`, or its exact form in `?topic=`. Throws an `ApiFailure`. */
export function topicInPath({ segments, query }: Call, action: ApiAction): string {
  const exact = query.get("topic");
  const fitsPath = (topic: string) => withSingleSlashes(topic) === withSingleSlashes(segments.join("/"));
  if (exact && (segments.length === 0 || fitsPath(exact))) return exact;

  const [topic, ...more] = segments;
  if (topic === undefined || more.length > 0) {
    throw notFound(
      `the path is /api/${action}/TOPIC, with the topic URL-encoded, or /api/${action}?topic=TOPIC`,
    );
  }

  return topic;
}

/** Undefined: the request has no `Idempotency-Key`. Throws an `ApiFailure`. */
export function idempotencyKeyOf(call: Call): string | undefined {
  const key = header(call, "idempotency-key");
  const length = key?.replace(ENCODED_CHARACTER, "x").length;
  if (length !== undefined && (length === 0 || length > IDEMPOTENCY_KEY_LENGTH_MAX)) {
    const message = `Idempotency-Key must be 1 to ${IDEMPOTENCY_KEY_LENGTH_MAX} characters`;
    throw new ApiFailure(400, "invalid_idempotency_key", message);
  }

  return key;
}

/** Parses the body. An integer that would be rounded becomes a string that starts with `mark`, or else is refused. Throws an `ApiFailure`. */
export function jsonBody({ body }: Call, mark?: () => string): unknown {
  if (!isUtf8(body)) throw badBody("the body is not valid UTF-8: encode the JSON as UTF-8");

  // Ignores a byte order mark, which programs on Windows may write.
  const text = new TextDecoder().decode(body);
  // Otherwise a message could fail when others of the request are sent.
  if (isTooDeep(text)) throw badBody(`the body is nested deeper than ${nestingMax} levels`);

  const exact = quoteLargeIntegers(text, (digits) => {
    if (mark === undefined)
      throw badBody(`the integer ${digits.slice(0, 40)} would be rounded: send it as a string`);
    return mark() + digits;
  });

  try {
    return JSON.parse(exact);
  } catch {
    throw badBody("the body must be JSON");
  }
}

/** Parses a body that must be an object. Throws an `ApiFailure`. */
export function objectBody(call: Call, mark?: () => string): Readonly<Record<string, unknown>> {
  const body = jsonBody(call, mark);
  if (!isRecord(body)) throw badBody("the body must be a JSON object");

  return body;
}
