import { readRecord } from "../shared/json.js";
import { PublishError } from "./publish-error.js";

/** Options of `createPublisher`. */
export interface PublisherOptions {
  /** The address of the HTTP API, such as `http://127.0.0.1:4100/api`. Without a path, `/api` is added. */
  readonly url: string | URL;
  /** A key of the API, or the token of a user. Without one, requests are rejected. */
  readonly key: string | undefined;
  /** How often a request is retried after a network error, a timeout, 408, 429 or 5xx. Default: 5. */
  readonly retries?: number;
  /** Milliseconds that one attempt may take. Default: 15,000. */
  readonly timeoutMs?: number;
  /** Default: the global `fetch`. */
  readonly fetch?: (url: string, init: RequestInit) => Promise<Response>;
}

/** Options of one call of a publisher. */
export interface RequestOptions {
  /** Stops the request and its retries. The call rejects with the reason of the signal; the server may have done the request. */
  readonly signal?: AbortSignal | undefined;
}

export interface ApiRequest extends RequestOptions {
  /** The path below the address of the API, with the query. */
  readonly path: string;
  /** Undefined: a GET. */
  readonly body?: object;
  readonly idempotencyKey?: string;
  /** Milliseconds after which no retry begins, because the server may have forgotten the idempotency key. */
  readonly retryForMs?: number;
  /** A success has the status 200, and a JSON object with this field. Undefined: it has the status 202. */
  readonly resultField?: string;
}

type Outcome =
  | { readonly kind: "done"; readonly result: object }
  | { readonly kind: "refused"; readonly error: PublishError }
  | { readonly kind: "temporary"; readonly error: PublishError; readonly retryAfterMs: number };

const NAMES: readonly string[] = [
  "url",
  "key",
  "retries",
  "timeoutMs",
  "fetch",
] satisfies (keyof PublisherOptions)[];

const FIRST_PAUSE_MS = 250;
/** No pause is longer. If `Retry-After` asks for more, the request is not retried. */
const PAUSE_MS_MAX = 30_000;
/** The longest delay of a timer. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

const VISIBLE_ASCII = /^[\x21-\x7e]+$/;

/**
 * Returns a function that sends a request until it succeeds or no retries are left, and resolves with the JSON of the response. Every
 * request must be safe to retry.
 */
export function requester(options: PublisherOptions): <Result>(request: ApiRequest) => Promise<Result> {
  const [unknown] =
    Object.entries(options).find(([name, value]) => value !== undefined && !NAMES.includes(name)) ?? [];
  if (unknown !== undefined)
    throw new TypeError(`${unknown} is not an option: use one of ${NAMES.join(", ")}`);

  const { retries = 5, timeoutMs = 15_000 } = options;
  if (!Number.isInteger(retries) || retries < 0) throw new TypeError("retries must be a whole number from 0");
  if (!(timeoutMs > 0 && timeoutMs <= TIMEOUT_MS_MAX)) {
    throw new TypeError(`timeoutMs must be a number from 1 to ${TIMEOUT_MS_MAX}`);
  }

  return async <Result>(request: ApiRequest) => {
    // The address and the key are checked here, because builds import modules without the variables of the environment.
    const url = `${baseOf(options.url)}/${request.path}`;
    const init = initOf(request, options.key);
    const lastRetryAtMs = Date.now() + (request.retryForMs ?? Number.POSITIVE_INFINITY);

    request.signal?.throwIfAborted();
    for (let retry = 0; ; retry++) {
      const outcome = await attempt(options.fetch ?? fetch, url, init, request, timeoutMs);
      // The API answers each route with the type that its caller names.
      if (outcome.kind === "done") return outcome.result as Result;
      if (outcome.kind === "refused" || retry >= retries || outcome.retryAfterMs > PAUSE_MS_MAX) {
        throw outcome.error;
      }

      await pause(Math.max(outcome.retryAfterMs, backoffMs(retry)), request.signal);
      request.signal?.throwIfAborted();
      if (Date.now() > lastRetryAtMs) throw outcome.error;
    }
  };
}

function baseOf(given: string | URL): string {
  if (!/^https?:\/\//i.test(String(given))) {
    throw new TypeError("url must be the address of the HTTP API, such as http://127.0.0.1:4100/api");
  }

  const { origin, pathname } = new URL(given);
  return origin + (pathname.replace(/\/+$/, "") || "/api");
}

function initOf({ body, idempotencyKey }: ApiRequest, key: string | undefined): RequestInit {
  // Otherwise `fetch` would put the key into the message of its error.
  if (key === undefined || !VISIBLE_ASCII.test(key)) {
    throw new TypeError("key must be a key of the HTTP API, without spaces or line breaks");
  }

  const headers: Record<string, string> = { authorization: `Bearer ${key}` };
  if (body !== undefined) headers["content-type"] = "application/json";
  if (idempotencyKey !== undefined) headers["idempotency-key"] = headerValueOf(idempotencyKey);

  // A redirect can turn a POST into a GET. Cloudflare Workers refuse the mode `error`.
  const common = { headers, redirect: "manual" } as const;
  return body === undefined ? common : { ...common, method: "POST", body: JSON.stringify(body) };
}

/** Headers carry only ASCII reliably, and lose spaces at their ends. */
function headerValueOf(text: string): string {
  return text.replace(/[^\x21-\x7e]|%/gu, percentEncode);
}

/** Half of a surrogate pair, as `slice` leaves it of an emoji, has no UTF-8. It gets the bytes of a character with its number. */
function percentEncode(character: string): string {
  if (!/\p{Surrogate}/u.test(character)) return encodeURIComponent(character);

  const unit = character.charCodeAt(0);
  const bytes = [0xe0 | (unit >> 12), 0x80 | ((unit >> 6) & 0x3f), 0x80 | (unit & 0x3f)];
  return bytes.map((byte) => `%${byte.toString(16).toUpperCase()}`).join("");
}

async function attempt(
  // Not a method: in browsers and Cloudflare Workers, `fetch` throws if it is called on another object.
  send: NonNullable<PublisherOptions["fetch"]>,
  url: string,
  init: RequestInit,
  { signal, resultField }: ApiRequest,
  timeoutMs: number,
): Promise<Outcome> {
  const controller = new AbortController();
  const abort = () => controller.abort();
  const timer = setTimeout(abort, timeoutMs);
  signal?.addEventListener("abort", abort);

  try {
    const response = await send(url, { ...init, signal: controller.signal });
    // The body is always read, which frees the connection.
    const body = readRecord(await response.text());
    return isSuccess(response, body, resultField)
      ? { kind: "done", result: body }
      : failureOf(response, body, url);
  } catch (cause) {
    signal?.throwIfAborted();

    const what = controller.signal.aborted ? `did not respond within ${timeoutMs} ms` : "cannot be reached";
    const error = new PublishError("unreachable", `${url} ${what}`, { cause });
    return { kind: "temporary", error, retryAfterMs: 0 };
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  }
}

/** A web server that answers every path with a page has the status 200, too. */
function isSuccess({ status }: Response, body: object, resultField: string | undefined): boolean {
  return resultField === undefined ? status === 202 : status === 200 && resultField in body;
}

function failureOf(
  { status, headers }: Response,
  body: Readonly<Record<string, unknown>>,
  url: string,
): Outcome {
  const { error: code, message } = body;
  const error =
    typeof code === "string" && typeof message === "string"
      ? new PublishError(code, message, { status })
      : new PublishError(
          "unexpected_response",
          `${url} responded with ${status}, and the response is not from the HTTP API`,
          {
            status,
          },
        );

  const isTemporary = status === 408 || status === 429 || status >= 500;
  if (!isTemporary) return { kind: "refused", error };

  return { kind: "temporary", error, retryAfterMs: retryAfterMsOf(headers) };
}

/** `Retry-After` has seconds, or a date. A date is by the clock of the server, which may differ from this one. */
function retryAfterMsOf(headers: Headers): number {
  const value = headers.get("retry-after") ?? "";
  if (!Number.isNaN(Number(value))) return Number(value) * 1_000;

  const nowMs = Date.parse(headers.get("date") ?? "") || Date.now();
  return Date.parse(value) - nowMs || 0;
}

/** Doubles with each retry. It is random in part, so that many workers do not return at the same moment. */
function backoffMs(retry: number): number {
  const longestMs = Math.min(FIRST_PAUSE_MS * 2 ** retry, PAUSE_MS_MAX);
  return (longestMs * (1 + Math.random())) / 2;
}

/** Resolves after the time, or as soon as the signal is aborted. */
function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, signal?.aborted ? 0 : ms);
    signal?.addEventListener("abort", end);
  });
}
