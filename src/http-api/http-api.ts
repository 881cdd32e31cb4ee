import type { EndpointCore } from "../endpoint/endpoint.js";
import { SimurghError, stackOf } from "../shared/errors.js";
import type { HttpAnswer } from "../shared/http-answer.js";
import { pathOf } from "../shared/request-path.js";
import { type Handshake, header, queryOf } from "../sockets/connect-request.js";
import { readBody } from "../transports/long-poll/post-body.js";
import { broadcast } from "./broadcast.js";
import type { Route } from "./call.js";
import { type ApiAction, allActions, type Caller } from "./caller.js";
import { ApiFailure, forbidden, notFound, notReady, tooLarge, unauthorized } from "./failure.js";
import { IdempotencyKeys } from "./idempotency-keys.js";
import { type ApiKey, keyFinder } from "./keys.js";
import { listNodes, readHistory, readPresence } from "./reads.js";
import { callAction, readState } from "./rooms.js";
import { disconnect, revoke } from "./sign-out.js";
import { operatorRoutes } from "./stored-rooms.js";
import type { UserFinder } from "./users.js";

export interface ApiRequest extends Pick<Handshake, "method" | "target" | "headers"> {
  readonly body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
}

const routes: Readonly<Record<ApiAction, Route>> = {
  broadcast: { method: "POST", handle: broadcast },
  disconnect: { method: "POST", handle: disconnect },
  revoke: { method: "POST", handle: revoke },
  presence: { method: "GET", handle: readPresence },
  history: { method: "GET", handle: readHistory },
  nodes: { method: "GET", handle: listNodes },
  call: { method: "POST", handle: callAction },
  state: { method: "GET", handle: readState },
  ...operatorRoutes,
};

const BODY_BYTES_MAX = 1_000_000;

interface ApiSettings {
  readonly keys: readonly (string | ApiKey)[];
  /** The name of the option that has the keys, for errors. */
  readonly keysOption: string;
  readonly findUser?: UserFinder | undefined;
  /** The message for a path that has no route. */
  readonly unknownPathHint?: string;
}

/**
 * The HTTP API for programs in any language, below the path `base`. docs/http-api.md describes it. The returned function never
 * rejects. Throws `endpoint_config_invalid` for invalid keys.
 */
export function httpApi(
  core: EndpointCore,
  base: string,
  { keys, keysOption, findUser, unknownPathHint }: ApiSettings,
): (request: ApiRequest) => Promise<HttpAnswer> {
  const findServer = keyFinder(keysOption, keys);
  const idempotencyKeys = new IdempotencyKeys(core.pubsub);

  async function findCaller(request: ApiRequest): Promise<Caller | undefined> {
    const bearer = header(request, "authorization")?.replace(/^Bearer +/i, "");
    const apikey = header(request, "apikey");
    const secret = bearer || apikey;
    if (!secret) return undefined;

    // Clients of Supabase send the key of their project as `apikey`, beside the token of the user. Where users are known, the key
    // must not replace that token.
    const server = findServer(secret);
    if (findUser !== undefined) return server ?? findUser(secret);
    return server ?? findServer(apikey ?? "");
  }

  async function answer(request: ApiRequest): Promise<HttpAnswer> {
    const path = pathOf(request.target).slice(base.length);
    const caller = await findCaller(request);
    if (caller === undefined) {
      core.logger.warn("http api refused a request", {
        reason: refusalOf(request),
        keys: keys.length,
        fix: "if the caller is yours, send a valid key or token as Authorization: Bearer",
      });
      throw unauthorized(hasRoute(path) ? undefined : unknownPathHint);
    }

    const bytesMax = bodyBytesMaxOf(path, caller);
    const body = await readBody(request.body, bytesMax);
    if (caller.kind === "user") caller.limiter.chargeRequest(body?.length ?? bytesMax);
    if (body === undefined) throw tooLarge(`the body is limited to ${bytesMax} bytes`);

    // An upload can take many seconds.
    if (caller.kind === "user" && !(await caller.isStillValid())) throw unauthorized();

    const [name = "", ...segments] = splitPath(path).map(decodeUrlPart);
    const action = actionNamed(name);
    if (action === undefined) throw notFound(unknownPathHint);

    const { handle } = permittedRoute(action, request.method, caller);
    if (!core.serving) throw notReady();

    const { headers } = request;
    let response: HttpAnswer;
    try {
      response = await handle({
        core,
        idempotencyKeys,
        caller,
        body,
        path,
        segments,
        headers,
        query: readQuery(request),
      });
    } catch (cause) {
      // The endpoint has refused what the request contains.
      throw cause instanceof SimurghError ? new ApiFailure(400, cause.code, cause.message) : cause;
    }

    // A slow read may include what was sent after a sign-out.
    const isUsersRead = caller.kind === "user" && request.method === "GET";
    if (isUsersRead && !(await caller.isStillValid())) throw unauthorized();
    return response;
  }

  return (request) =>
    answer(request).catch((cause: unknown) => {
      if (cause instanceof ApiFailure) return cause.answer;

      core.logger.error("http api crashed", { path: pathOf(request.target), error: stackOf(cause) });
      return new ApiFailure(500, "failed", "the server has a fault").answer;
    });
}

/** Only for the log. The response is the same for all reasons. */
function refusalOf(request: ApiRequest): string {
  const authorization = header(request, "authorization");

  if (!authorization && !header(request, "apikey")) return "no Authorization header";
  if (/^(?!Bearer )\S+ /i.test(authorization ?? "")) return "the scheme is not Bearer";
  return "unknown key or invalid token";
}

/** The name of the action, and the segments after it. */
function splitPath(path: string): string[] {
  const segments = path.split("/").filter(Boolean);
  const name = segments.splice(0, segments[0] === "rooms" ? 2 : 1).join("/");
  return [name, ...segments];
}

function bodyBytesMaxOf(path: string, caller: Caller): number {
  const [name] = splitPath(path);
  const action = caller.kind === "server" ? caller.actions.find((allowed) => allowed === name) : undefined;
  return (action && routes[action].bodyBytesMax) ?? BODY_BYTES_MAX;
}

function actionNamed(name: string | undefined): ApiAction | undefined {
  return allActions.find((known) => known === name);
}

/** Whether a path below the base belongs to the API. */
export function hasRoute(path: string): boolean {
  const [name] = splitPath(path);
  return actionNamed(name) !== undefined;
}

/** Throws an `ApiFailure` for a wrong method, or if the caller may not use the route. */
function permittedRoute(action: ApiAction, method: string, caller: Caller): Route {
  const route = routes[action];
  if (method !== route.method) throw new ApiFailure(405, "wrong_method", `${action} takes ${route.method}`);
  if (!caller.actions.includes(action)) throw forbidden(action);
  return route;
}

/** Throws an `ApiFailure` for bytes that are not UTF-8. `URLSearchParams` would replace them, and so name another topic. */
function readQuery(request: ApiRequest): URLSearchParams {
  for (const [escapes] of request.target.matchAll(/(?:%[0-9a-f]{2})+/gi)) decodeUrlPart(escapes);

  return queryOf(request);
}

function decodeUrlPart(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw new ApiFailure(400, "invalid_path", "the path or the query is not URL-encoded UTF-8");
  }
}
