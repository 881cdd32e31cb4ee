import type { StandardJSONSchemaV1, StandardSchemaV1 } from "@standard-schema/spec";
import { roomEvents } from "../../channels/protocol/room.js";
import type { RoomDefinition } from "../../channels/room-definition.js";
import type { Mount } from "../../sockets/mount.js";

export interface AsyncApiSource {
  readonly title: string;
  readonly mounts: readonly Pick<Mount, "path" | "websocket" | "longpoll" | "socket" | "routes">[];
  /** Is called for each schema that cannot be converted to JSON Schema. */
  readonly onUnknown: (message: string, reason: string) => void;
}

const description = `The messages that clients can send with the Phoenix Channels protocol. The address of a channel is its topic, the name of a message is its event.
Of the events that the server sends, only those with the state of a room are listed. Replies and other events have no schemas.`;

const version = { type: "integer", description: "Increases with every state change within an epoch." };

/** The messages of each channel with state. Only TypeScript knows the type of the state itself. */
const roomMessages = [
  {
    event: roomEvents.state,
    action: "send",
    payload: {
      type: "object",
      required: ["state", "version", "epoch", "recovered"],
      properties: {
        state: { description: "What this client sees of the state." },
        version,
        epoch: {
          type: "string",
          description: "Changes when the room is recreated or may have lost changes.",
        },
        recovered: { type: "boolean", description: "False: the client missed broadcasts or changes." },
      },
    },
  },
  { event: roomEvents.wantDiffs, action: "receive", payload: { type: "object" } },
  {
    event: roomEvents.diff,
    action: "send",
    payload: {
      type: "object",
      description: `Replaces ${roomEvents.state} after the client has pushed ${roomEvents.wantDiffs}.`,
      required: ["changes", "version"],
      properties: {
        changes: {
          type: "array",
          items: {
            type: "array",
            description: "The kind, the path, and the arguments of this kind.",
            items: [
              { enum: ["set", "delete", "append", "splice"] },
              { type: "array", items: { type: ["string", "integer"] } },
            ],
          },
        },
        version,
      },
    },
  },
];

/** Describes the channels of an application, with one AsyncAPI channel for each topic pattern. */
export function asyncApi({ title, mounts, onUnknown }: AsyncApiSource) {
  const servers: Record<string, object> = {};
  const channels: Record<string, object> = {};
  const operations: Record<string, object> = {};
  for (const { path, websocket, longpoll, socket } of mounts) {
    const pathname = path + (websocket ?? longpoll)?.path;
    const variables = { host: { description: "The host and port of the application." } };
    const server = serverName(path, servers);
    servers[server] = { host: "{host}", pathname, protocol: websocket ? "ws" : "http", variables };
    for (const [pattern, route] of socket.routes) {
      const { join, events, otherEvents, room } = route.callbacks;
      const id = mounts.length === 1 ? pattern : `${path} ${pattern}`;
      const channel = { $ref: pointer("channels", id) };
      const messages: Record<string, object> = {};
      const addMessage = (event: string, action: string, payload: object) => {
        const message = { $ref: pointer("channels", id, "messages", event) };
        messages[event] = { name: event, payload };
        operations[`${id} ${event}`] = { action, channel, messages: [message] };
      };

      for (const [event, handler] of [["phx_join", join] as const, ...events]) {
        const schema = handler?.schema ?? publicActionSchema(room, event);
        const place = pointer("channels", id, "messages", event, "payload");
        const onFault = (reason: string) => onUnknown(`${id} ${event}`, reason);
        addMessage(event, "receive", jsonSchema(schema, place, onFault));
      }
      for (const { event, action, payload } of room ? roomMessages : []) addMessage(event, action, payload);

      channels[id] = {
        address: pattern.replace(/\*$/, "{rest}"),
        ...(pattern.endsWith("*") && { parameters: { rest: { description: "The rest of the topic." } } }),
        ...(otherEvents && { description: "The channel also handles events that are not listed." }),
        servers: [{ $ref: pointer("servers", server) }],
        messages,
      };
    }
  }
  const info = { title, version: "unversioned", description };
  const defaultContentType = "application/json";
  return { asyncapi: "3.0.0", info, defaultContentType, servers, channels, operations };
}

/** An ordinary handler can have the name of an internal action, whose schema is not that of the push. */
function publicActionSchema(room: RoomDefinition | undefined, event: string): StandardSchemaV1 | undefined {
  const action = room?.actions.get(event);
  return action?.isPublic ? action.schema : undefined;
}

/** The names of servers have only letters, digits, `_` and `-`. */
function serverName(path: string, taken: Readonly<Record<string, object>>): string {
  const name = path.replace(/^\/+/, "").replace(/[^\w-]+/g, "_") || "root";
  let free = name;
  for (let number = 2; free in taken; number++) free = `${name}_${number}`;
  return free;
}

/** Converts a schema to JSON Schema. Without a schema, or if it cannot be converted, all values are valid. */
function jsonSchema(
  schema: StandardSchemaV1 | undefined,
  place: string,
  onFault: (reason: string) => void,
): object {
  if (schema === undefined) return {};
  const standard: Partial<StandardJSONSchemaV1.Props> = schema["~standard"];
  try {
    if (standard.jsonSchema === undefined) throw new Error(`${standard.vendor} does not offer it`);
    // The schemas of AsyncAPI extend this draft.
    const converted = standard.jsonSchema.input({ target: "draft-07" });
    // References start at the root of the document, not at that of the schema.
    const moved = (key: string, value: unknown) =>
      key === "$ref" && typeof value === "string" ? value.replace(/^#/, () => place) : value;
    return JSON.parse(JSON.stringify({ ...converted, $schema: undefined }, moved));
  } catch (error) {
    onFault(error instanceof Error ? error.message : String(error));
    return {};
  }
}

function pointer(...names: readonly string[]): string {
  const escaped = names.map((name) => name.replaceAll("~", "~0").replaceAll("/", "~1"));
  return `#/${encodeURI(escaped.join("/")).replaceAll("#", "%23")}`;
}
