import type { Reply } from "../shared/result.js";
import { callPromise } from "./call-promise.js";
import type { NodeRooms } from "./node-rooms.js";
import { unknownRoom } from "./room-routes.js";
import type { CallOptions, RoomHandle } from "./room-types.js";

/** Maximum characters of the id of a call, because the store keeps it with the reply. */
const ID_LENGTH_MAX = 200;

/** What `endpoint.room` returns. Throws `room_unknown` if no channel with state has the topic. */
export function roomHandle(rooms: NodeRooms | undefined, topic: string): RoomHandle {
  if (rooms?.routes.find(topic) === undefined) throw unknownRoom(topic);

  return {
    call: (action, payload, options) =>
      callPromise(call(rooms, topic, action, payload, options), { topic, action }, rooms.context.logger),

    state: () => rooms.state(topic),
  };
}

async function call(
  rooms: NodeRooms,
  topic: string,
  name: string,
  payload: unknown,
  { id, assigns = {}, only }: CallOptions = {},
): Promise<Reply> {
  if (id !== undefined && (typeof id !== "string" || id.length > ID_LENGTH_MAX)) {
    throw new TypeError(`the id of a call must be a string of up to ${ID_LENGTH_MAX} characters`);
  }
  if (only !== undefined && only !== "new" && only !== "existing") {
    throw new TypeError('the option only of a call must be "new" or "existing"');
  }

  const ownId = id === undefined ? undefined : `call:${id}/${name}`;
  return rooms.call(topic, { id: ownId, name, payload, assigns, only, followsUpdates: true });
}
