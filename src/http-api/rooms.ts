/** The requests that call an action of a room, and read its state. */

import { createHash } from "node:crypto";
import { failures, isUnavailable } from "../rooms/failures.js";
import type { NodeRooms } from "../rooms/node-rooms.js";
import { unknownRoom } from "../rooms/room-routes.js";
import { SimurghError } from "../shared/errors.js";
import { type HttpAnswer, json } from "../shared/http-answer.js";
import { isRecord } from "../shared/json.js";
import { type Call, idempotencyKeyOf, objectBody, topicInPath } from "./call.js";
import { ApiFailure, badBody, forbidden } from "./failure.js";

/** More than a topic, and the name and key of a task. */
const TASK_ID_LENGTH_MAX = 10_000;

/** `POST /call/TOPIC` */
export async function callAction(call: Call): Promise<HttpAnswer> {
  const { rooms, topic } = admit(call, "call");

  const { action, payload, assigns = {}, only, finalTask } = objectBody(call);
  if (typeof action !== "string" || action === "") throw badBody("action must be the name of an action");
  if (!isRecord(assigns)) throw badBody("assigns must be a JSON object");
  if (only !== undefined && only !== "new" && only !== "existing")
    throw badBody('only must be "new" or "existing"');
  if (finalTask !== undefined && (typeof finalTask !== "string" || finalTask.length > TASK_ID_LENGTH_MAX))
    throw badBody("finalTask is set by the publisher: leave it out");
  if (!call.caller.allowsEvent(action, topic)) throw forbidden(`the action ${action}`);

  const id = idOf(call, action);
  const reply = await rooms.call(topic, {
    id,
    name: action,
    payload,
    assigns,
    only,
    finalTask,
    followsUpdates: true,
  });

  if (reply === failures.unknownAction) {
    throw new ApiFailure(404, "no_action", `the room has no action ${JSON.stringify(action)}`);
  }
  if (isUnavailable(reply)) {
    const message = `${reply.response.reason}: repeat the request with the same Idempotency-Key`;
    throw new ApiFailure(503, "room_unavailable", message);
  }
  return json(200, { status: reply.status, response: reply.response });
}

/** `GET /state/TOPIC` */
export async function readState(call: Call): Promise<HttpAnswer> {
  const { rooms, topic } = admit(call, "state");

  const state = await rooms.frozenState(topic).catch((cause: unknown) => {
    const isTemporary = cause instanceof SimurghError && cause.code === "room_unavailable";
    throw isTemporary ? new ApiFailure(503, cause.code, cause.message) : cause;
  });
  if (state === undefined) throw new ApiFailure(404, "no_room", "the room has not begun, or has ended");

  return json(200, { state });
}

/** Throws unless the caller may use the room in the path. */
function admit(call: Call, action: "call" | "state"): { rooms: NodeRooms; topic: string } {
  const { core, caller } = call;
  // A request runs neither `join` nor `view`, and chooses its own assigns. So no rights that `authorize` returns could make it safe.
  if (caller.kind === "user") {
    throw new ApiFailure(
      403,
      "forbidden",
      "rooms accept only keys: users reach a room by joining its channel",
    );
  }

  const topic = topicInPath(call, action);
  if (!caller.allowsTopic(topic)) throw forbidden(`${action} of this topic`);

  const { rooms } = core;
  if (rooms?.routes.find(topic) === undefined) throw unknownRoom(topic);
  return { rooms, topic };
}

/** The room stores the id, so it is a digest: it has a fixed length, and does not reveal the key of the caller. */
function idOf(call: Call, action: string): string | undefined {
  const key = idempotencyKeyOf(call);
  if (key === undefined) return undefined;

  const fields = JSON.stringify([call.caller.secret, key, action]);
  return `api:${createHash("sha256").update(fields).digest("base64url")}`;
}
