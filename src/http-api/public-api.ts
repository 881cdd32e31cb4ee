import type { EndpointCore } from "../endpoint/endpoint.js";
import { invalid } from "../options/option-checks.js";
import { optionTables } from "../options/option-tables.js";
import { readOptions } from "../options/read-options.js";
import type { HttpAnswer } from "../shared/http-answer.js";
import { pathOf } from "../shared/request-path.js";
import { type Handshake, header, type PublicApi } from "../sockets/connect-request.js";
import { hasRoute, httpApi } from "./http-api.js";
import type { ApiKey } from "./keys.js";
import { type ApiLimits, UserLimiters } from "./user-limits.js";
import { type Authorize, userFinder } from "./users.js";

/** The HTTP API at the port of the clients, for browsers and other programs of your users. */
export interface PublicApiOptions {
  /** The path of the API, such as `/api` for `POST /api/broadcast`. It hides your own routes below that path. Default: `/api`. */
  readonly path?: string;
  /** Keys of your servers, as for the API at the health port. Default: none. */
  readonly keys?: readonly (string | ApiKey)[];
  /** Default: no user may do anything. */
  readonly authorize?: Authorize;
  /** Limits of each user. Keys have none. Default: the lowest limits of the sockets. */
  readonly limits?: Partial<ApiLimits>;
}

/** Browsers of any page may call the API, because they never send a token by themselves. */
const cors = {
  "access-control-allow-origin": "*",
  "access-control-expose-headers": "*",
};

/** How long browsers remember the answer to a preflight request. */
const preflightS = "7200";

/** Creates the API. Throws `endpoint_config_invalid` for invalid options. */
export function publicApi(core: EndpointCore, options: PublicApiOptions): PublicApi {
  const { path } = readOptions(optionTables.api, options);
  const base = pathOf(path);
  if (!/^\/[^/]/.test(base)) {
    throw invalid(`api.path must be a path such as /api, not ${JSON.stringify(path)}`);
  }

  const { keys, authorize, limits } = options;
  const limiters = new UserLimiters(core, limits);
  const findUser = authorize && userFinder(core, authorize, limiters);
  const fix = `Simurgh's HTTP API handles every path under ${base}. If your application has routes there, set api.path to another path`;
  const api = httpApi(core, base, {
    keys: keys ?? [],
    keysOption: "api.keys",
    findUser,
    unknownPathHint: fix,
  });

  const answer: PublicApi["answer"] = (request) => {
    const { path, method, target, headers } = request;
    if (path !== base && !path.startsWith(`${base}/`)) return undefined;

    // The path itself stays out of the log: the application's routes can have tokens in theirs.
    if (!hasRoute(path.slice(base.length))) core.logger.warn("http api got an unknown path", { fix });
    if (method === "OPTIONS") return preflight(request);

    const answered = api({ method, target, headers, body: request.body() });
    return answered.then((response) => ({ ...response, headers: { ...response.headers, ...cors } }));
  };
  return { answer, acceptsTokens: findUser !== undefined };
}

function preflight(handshake: Handshake): HttpAnswer {
  const headers = {
    ...cors,
    "access-control-allow-methods": "GET, POST",
    "access-control-allow-headers": header(handshake, "access-control-request-headers") ?? "*",
    "access-control-max-age": preflightS,
    vary: "access-control-request-headers",
  };
  return { status: 204, headers };
}
