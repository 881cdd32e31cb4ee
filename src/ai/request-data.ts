/** Decides whose `body` and `metadata` an answer gets. They can hold a user's API key. */

import { isDeepStrictEqual } from "node:util";
import { RoomChange } from "../rooms/commit/room-change.js";
import { copyJson } from "../shared/json.js";
import { Reply } from "../shared/result.js";
import type { Message, StoredRequest } from "./chat-state.js";
import type { ChatRoom } from "./conversation.js";
import type { Settings } from "./options.js";
import { fieldsOf, readRequest } from "./page-input.js";

/** The stored data that a question inherits. Call it before the question changes the chat. */
export function inheritedBy(question: Message, room: ChatRoom): StoredRequest | undefined {
  const { answer, answerRequest, messages } = room.state;
  const last = messages.at(-1);

  // An answer that has failed before its first word is not in the room, so its retry arrives as the same question.
  if (answer !== "failed" || last?.id !== question.id) return undefined;

  switch (roleOfCaller(room, answerRequest)) {
    case "asker":
      return answerRequest;
    case "other user":
      return undefined;
    case "unknown":
      return haveSameJson(last, question) ? answerRequest : undefined;
  }
}

/** Keeps the data of a request for `answer`, or returns its refusal. Another user adds nothing to the `earlier` data. */
export function storeRequest(
  room: ChatRoom,
  given: unknown,
  earlier: StoredRequest | undefined,
  settings: Settings,
): Reply | undefined {
  const role = earlier === undefined ? "asker" : roleOfCaller(room, earlier);
  if (role === "other user") return undefined;

  // On a socket with users, nobody's settings are combined with a key whose owner isn't known.
  if (earlier !== undefined && role === "unknown" && RoomChange.callerOf(room)?.user !== undefined)
    return replacesAll(given, earlier) ? storeRequest(room, given, undefined, settings) : keep(room, earlier);

  const { asker: earlierAsker, ...earlierData } = earlier ?? {};
  const data = readRequest(room, given, earlierData, settings);
  if (data instanceof Reply) return data;

  // Data that two users may have contributed to belongs to neither.
  const keptAsker = haveSameJson(data, earlierData) ? earlierAsker : undefined;
  const asker = role === "asker" ? RoomChange.callerOf(room) : keptAsker;

  const takesData = settings.bodySchema !== undefined || settings.metadataSchema !== undefined;
  if (takesData || earlier !== undefined) room.state.answerRequest = { ...data, ...(asker && { asker }) };
  return undefined;
}

function roleOfCaller(
  room: ChatRoom,
  request: StoredRequest | undefined,
): "asker" | "other user" | "unknown" {
  const caller = RoomChange.callerOf(room);
  const asker = request?.asker;
  if (caller === undefined || asker === undefined) return "unknown";
  if (caller.user !== asker.user) return "other user";
  if (caller.user !== undefined) return "asker";

  // Without users, another client can be the same person's second tab.
  return caller.client !== undefined && caller.client === asker.client ? "asker" : "unknown";
}

function keep({ state }: ChatRoom, request: StoredRequest): undefined {
  state.answerRequest = request;
}

/** Whether a request has its own value for each stored field, such as a corrected key. */
function replacesAll(given: unknown, earlier: StoredRequest): boolean {
  const { body, metadata } = fieldsOf(given);
  const hasAllFields = Object.keys(earlier.body ?? {}).every((field) => Object.hasOwn(fieldsOf(body), field));
  return hasAllFields && (metadata !== undefined || earlier.metadata === undefined);
}

function haveSameJson(one: object, other: object): boolean {
  return isDeepStrictEqual(copyJson(one), copyJson(other));
}
