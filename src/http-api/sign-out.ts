/** The requests that end connections and tokens. */

import type { Revocation } from "../auth/auth-options.js";
import { isReserved } from "../channels/delivery/reserved-names.js";
import { DISCONNECT_EVENT } from "../channels/reserved-events.js";
import type { HttpAnswer } from "../shared/http-answer.js";
import { ACCEPTED, type Call, objectBody } from "./call.js";
import { badBody } from "./failure.js";

/** `POST /disconnect` */
export function disconnect(call: Call): HttpAnswer {
  const { id } = objectBody(call);
  if (typeof id !== "string" || id === "" || isReserved(id)) throw badBody("id must be the id of a socket");

  call.core.pubsub.broadcast(id, DISCONNECT_EVENT, {});
  return ACCEPTED;
}

/** `POST /revoke` */
export function revoke(call: Call): HttpAnswer {
  const { issuedBefore, ...names } = objectBody(call);
  const time = issuedBefore === undefined ? {} : { issuedBefore: new Date(String(issuedBefore)) };

  // `revoke` checks each field.
  call.core.revoke({ ...names, ...time } as Revocation);
  return ACCEPTED;
}
