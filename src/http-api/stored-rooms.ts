/** The requests of operators, below `/rooms`. */

import { requireExactJson } from "../rooms/admin/exact-json.js";
import { exportPage } from "../rooms/admin/export.js";
import { NO_ROOMS_LINE } from "../rooms/admin/export-format.js";
import { invalidInput, requireText, requireWhole } from "../rooms/admin/input-checks.js";
import { requireSaveChoice } from "../rooms/admin/resolve-saves.js";
import { roomNotFound } from "../rooms/admin/set-state.js";
import { adminHostOf, storedRoomsOf } from "../rooms/admin/stored-rooms.js";
import type { StoredRooms } from "../rooms/admin/stored-rooms-types.js";
import { plainMessageOf, SimurghError } from "../shared/errors.js";
import { type HttpAnswer, json } from "../shared/http-answer.js";
import { type Call, objectBody, type Route, topicInPath } from "./call.js";
import type { OperatorAction } from "./caller.js";
import { ApiFailure, forbidden, notFound } from "./failure.js";

/** For bodies with whole rooms. */
const LARGE = { bodyBytesMax: 16_000_000 };

/** By the code of the error. Any other failure is one of the store, and has 503. */
const STATUSES: Readonly<Record<string, number>> = {
  room_input_invalid: 400,
  room_unknown: 400,
  room_not_found: 404,
  room_changed: 409,
  store_unusable: 501,
};

export const operatorRoutes: Readonly<Record<OperatorAction, Route>> = {
  "rooms/list": route("GET", list),
  "rooms/show": route("GET", show),
  "rooms/export": route("GET", exportLines),
  "rooms/import": { ...route("POST", importLines), ...LARGE },
  "rooms/set": { ...route("POST", set), ...LARGE },
  "rooms/erase": route("POST", erase),
  "rooms/retry": route("POST", retry),
  "rooms/resolve": route("POST", resolve),
};

function route(method: Route["method"], run: (call: Call, rooms: StoredRooms) => Promise<HttpAnswer>): Route {
  async function handle(call: Call): Promise<HttpAnswer> {
    if (call.caller.kind === "user") throw new ApiFailure(403, "forbidden", "this request accepts only keys");

    const rooms = storedRoomsOf(call.core.rooms, call.core.pubsub.history, call.core.auth);
    return run(call, rooms).catch((cause: unknown) => {
      if (cause instanceof ApiFailure) throw cause;

      const code = cause instanceof SimurghError ? cause.code : "room_unavailable";
      throw new ApiFailure(STATUSES[code] ?? 503, code, plainMessageOf(cause));
    });
  }
  return { method, handle };
}

async function list(call: Call, rooms: StoredRooms): Promise<HttpAnswer> {
  const { query } = call;
  const numberOf = (name: string) => (query.has(name) ? Number(query.get(name)) : undefined);

  const options = {
    cursor: query.get("cursor") || undefined,
    limit: numberOf("limit"),
    idleForMs: numberOf("idleForMs"),
  };
  return json(200, await rooms.list(patternOf(call), options));
}

async function show(call: Call, rooms: StoredRooms): Promise<HttpAnswer> {
  const topic = allowed(call, topicInPath(call, "rooms/show"));
  const room = await rooms.show(topic);
  if (room === undefined) throw roomNotFound(topic);

  return json(200, room);
}

async function exportLines(call: Call): Promise<HttpAnswer> {
  const page = await exportPage(
    adminHostOf(call.core.rooms, call.core.auth),
    patternOf(call),
    call.query.get("cursor") || undefined,
  );
  const { rooms, revocations, cursor, unreadable } = page;

  const lines = [...rooms.map(({ line }) => line), ...revocations].join("");

  // A caller may import each page by itself.
  const hasNoRooms = lines === "" && unreadable.length === 0;
  return json(200, { lines: hasNoRooms ? NO_ROOMS_LINE : lines, cursor, unreadable });
}

async function importLines(call: Call, rooms: StoredRooms): Promise<HttpAnswer> {
  const replace = call.query.get("replace") ?? "false";
  if (replace !== "true" && replace !== "false") throw invalidInput("replace must be true or false");

  const result = await rooms.import(call.body, { pattern: patternOf(call), replace: replace === "true" });
  return json(result.failed === 0 ? 200 : 422, result);
}

async function set(call: Call, rooms: StoredRooms): Promise<HttpAnswer> {
  const topic = allowed(call, topicInPath(call, "rooms/set"));
  const { state, stateVersion, ifRevision } = objectBody(call, () => "");
  requireExactJson(new TextDecoder().decode(call.body));

  const options = {
    stateVersion: stateVersion === undefined ? undefined : requireWhole("stateVersion", stateVersion),
    ifRevision: ifRevision === undefined ? undefined : requireWhole("ifRevision", ifRevision),
  };
  return json(200, await rooms.set(topic, state, options));
}

async function erase(call: Call, rooms: StoredRooms): Promise<HttpAnswer> {
  return json(200, await rooms.erase(allowed(call, topicInPath(call, "rooms/erase"))));
}

async function retry(call: Call, rooms: StoredRooms): Promise<HttpAnswer> {
  const { pattern, name, key } = objectBody(call);

  const options = {
    name: name === undefined ? undefined : requireText("name", name),
    key: key === undefined ? undefined : requireText("key", key),
  };
  return json(200, await rooms.retry(allowed(call, requireText("pattern", pattern)), options));
}

async function resolve(call: Call, rooms: StoredRooms): Promise<HttpAnswer> {
  const { pattern, choice } = objectBody(call);
  return json(
    200,
    await rooms.resolve(allowed(call, requireText("pattern", pattern)), requireSaveChoice(choice)),
  );
}

function patternOf(call: Call): string {
  if (call.segments.length > 0) throw notFound("the pattern belongs in the query: ?pattern=PATTERN");
  return allowed(call, call.query.get("pattern") ?? "*");
}

/** A key that allows a pattern as if it were a topic also allows all topics that match it. */
function allowed({ caller }: Call, topicOrPattern: string): string {
  if (!caller.allowsTopic(topicOrPattern)) throw forbidden(`the rooms of ${topicOrPattern}`);
  return topicOrPattern;
}
