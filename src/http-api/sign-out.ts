/** The requests that end connections and tokens. */

import type { Revocation } from "../auth/auth-options.js";
import { DISCONNECT_EVENT, isReserved } from "../channels/delivery/reserved-names.js";
import { plainMessageOf } from "../shared/errors.js";
import { type HttpAnswer, json } from "../shared/http-answer.js";
import { ACCEPTED, type Call, objectBody } from "./call.js";
import { ApiFailure, badBody } from "./failure.js";

/** `POST /disconnect` */
export function disconnect(call: Call): HttpAnswer {
  const { id } = objectBody(call);
  if (typeof id !== "string" || id === "" || isReserved(id)) throw badBody("id must be the id of a socket");

  call.core.pubsub.broadcast(id, DISCONNECT_EVENT, {});
  return ACCEPTED;
}

/** `POST /revoke`. With `?wait=true`, it answers when the revocation is stored, and a new token is valid. */
export async function revoke(call: Call): Promise<HttpAnswer> {
  const { issuedBefore, ...names } = objectBody(call);
  const time = issuedBefore === undefined ? {} : { issuedBefore: new Date(String(issuedBefore)) };

  // The endpoint checks each field.
  const revocation = { ...names, ...time } as Revocation;
  if (call.query.get("wait") !== "true") {
    const missed = call.core.auth.signOuts.revoke(revocation);
    if (missed !== undefined) throw failureOf(missed);
    return ACCEPTED;
  }

  await call.core.revokeAndWait(revocation).catch((cause: unknown) => {
    throw failureOf(cause);
  });
  return json(200, { stored: call.core.auth.isDurable });
}

function failureOf(cause: unknown): ApiFailure {
  const { code } = Object(cause);
  // Not 5xx, which callers retry: each attempt would revoke the user's newest tokens.
  if (code === "store_unusable" || code === "revocation_incomplete")
    return new ApiFailure(409, code, plainMessageOf(cause));

  return new ApiFailure(503, "revocation_not_stored", plainMessageOf(cause));
}
