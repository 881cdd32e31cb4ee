/** Checks what a page sends with a question: its parts, its metadata, and the data of its request. */

import { type Checked, check } from "../channels/schema.js";
import { RoomChange } from "../rooms/commit/room-change.js";
import { shortened } from "../rooms/commit/stored-reply.js";
import { error, meansNo, Reply, requireSync } from "../shared/result.js";
import { toSendable } from "../shared/sendable.js";
import { isLargeFile, type Message, type Part, type RequestData, reasons } from "./chat-state.js";
import type { ChatRoom } from "./conversation.js";
import type { Attachment, CheckedField, Settings } from "./options.js";

const ID_LENGTH_MAX = 200;

/** `../` with an encoded slash. `URL` leaves it alone, but some servers follow it. */
const ENCODED_PARENT = /(\.|%2e){2}(%2f|%5c)/i;

/** The refusal of a payload that the transport would never send. */
export const invalidPayload: Reply = error({ reason: "invalid payload" });
const notText = error({ reason: "a question must be text" });
const fileNotAllowed = error({ reason: "file not allowed" });

/** The fields of a value from a client, which can be anything. */
export function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return Object(value);
}

/** The user's message, or its refusal. */
export function readQuestion(room: ChatRoom, payload: unknown, settings: Settings): Message | Reply {
  const { id, parts: givenParts, metadata } = fieldsOf(payload);
  if (typeof id !== "string" || id.length > ID_LENGTH_MAX) return invalidPayload;

  const parts = readParts(room, givenParts, settings);
  if (parts instanceof Reply) return parts;

  const question = { id, role: "user", parts };

  // `regenerate` sends back what the schema has returned, which need not be valid as its input.
  const stored = room.state.messages.find((message) => message.id === id)?.metadata;
  if (stored !== undefined && JSON.stringify(stored) === JSON.stringify(metadata))
    return { ...question, metadata };
  if (!isExpected(room, "messageMetadata", metadata, settings)) return question;

  const checked = parse("messageMetadata", metadata, settings);
  // Through JSON, because a schema can return a `Date`.
  return checked instanceof Reply
    ? checked
    : JSON.parse(JSON.stringify(toSendable({ ...question, metadata: checked }, { root: "message" })));
}

/** The data of a request on top of the `earlier` data, or its refusal. */
export function readRequest(
  room: ChatRoom,
  given: unknown,
  earlier: RequestData,
  settings: Settings,
): RequestData | Reply {
  const { body, metadata } = fieldsOf(given);
  if (body !== undefined && typeof body !== "object") return error({ reason: "invalid body" });

  const request = { ...earlier };
  if (isExpected(room, "body", body, settings)) request.body = { ...request.body, ...fieldsOf(body) };
  if (isExpected(room, "metadata", metadata, settings)) request.metadata = metadata;

  // A schema gets a copy, because it may change its input.
  const checked = parseRequest(JSON.parse(JSON.stringify(request)), settings);
  return checked instanceof Reply ? checked : request;
}

/** The output of the schemas, or their refusal. As in an HTTP route, a missing body is an empty one. */
export function parseRequest(
  request: RequestData,
  settings: Settings,
): { body: unknown; metadata: unknown } | Reply {
  const body = parse("body", request.body ?? {}, settings);
  if (body instanceof Reply) return body;

  const metadata = parse("metadata", request.metadata, settings);
  return metadata instanceof Reply ? metadata : { body, metadata };
}

/** The output of the field's schema, or a `Reply` that refuses. */
function parse(field: CheckedField, value: unknown, settings: Settings): unknown {
  const schema = settings[`${field}Schema`];
  if (schema === undefined || value === undefined) return undefined;

  // `requireSync` throws for a promise.
  const checked = requireSync(`${field}Schema`, check(schema, value)) as Checked;
  if ("value" in checked) return checked.value;

  const { issues } = fieldsOf(shortened(checked.refusal).response);
  return error({ reason: field === "body" ? "invalid body" : "invalid metadata", issues });
}

/** Whether the page has sent the field, and the application has a schema for it. */
function isExpected(room: ChatRoom, field: CheckedField, value: unknown, settings: Settings): boolean {
  if (value === undefined) return false;
  if (settings[`${field}Schema`] !== undefined) return true;

  warnOnce(room, `${field} of a chat dropped, because it has no schema`, `${field}Schema`, settings);
  return false;
}

/** Copies only texts and files, and only their plain fields. Others would reach the provider as options. */
function readParts(room: ChatRoom, given: unknown, settings: Settings): Part[] | Reply {
  if (!Array.isArray(given)) return notText;

  const parts: Part[] = [];
  for (const fields of given.map(fieldsOf)) {
    const { type, text } = fields;

    if (type === "file") {
      const file = readFile(room, fields, settings);
      if (file instanceof Reply) return file;
      parts.push(file);
    } else if (type !== "text" || typeof text !== "string") {
      return notText;
    } else if (text.trim() !== "") {
      // Providers refuse a blank text, which a form sends along with a file.
      parts.push({ type, text });
    }
  }
  return parts.length > 0 ? parts : notText;
}

function readFile(
  room: ChatRoom,
  fields: Readonly<Record<string, unknown>>,
  settings: Settings,
): Part | Reply {
  const { url, mediaType, filename } = fields;

  if (settings.acceptFile === undefined) {
    warnOnce(room, "file in a chat refused, because no file is allowed", "acceptFile", settings);
    return notText;
  }
  if (typeof url !== "string" || typeof mediaType !== "string") return invalidPayload;
  if (isLargeFile({ type: "file", url })) return error({ reason: reasons.largeFile });
  if (!URL.canParse(url)) return fileNotAllowed;

  // The application decides on the URL in the form in which it will be fetched.
  const { href, pathname } = new URL(url);
  if (ENCODED_PARENT.test(pathname)) return fileNotAllowed;

  const file: Attachment = {
    url: href,
    mediaType,
    ...(typeof filename === "string" && { filename }),
  };
  const verdict = requireSync("acceptFile", settings.acceptFile(file, room.topic));
  return verdict && !meansNo(verdict) ? { type: "file", ...file } : fileNotAllowed;
}

function warnOnce(room: ChatRoom, message: string, option: string, { missedOptions }: Settings): void {
  if (missedOptions.has(option)) return;

  missedOptions.add(option);
  RoomChange.loggerOf(room).warn(message, {
    topic: room.topic,
    fix: `give withAnswers the option ${option}`,
  });
}
