/** A record's state may be an overlay, so it must not fit anywhere that an application reads a state. */

import { expectTypeOf } from "vitest";
import type { RoomStatePayload } from "../../src/channels/protocol/room.js";
import type { RoomDefinition, UntypedTask } from "../../src/channels/room-definition.js";
import type { RoomDetails } from "../../src/rooms/admin/stored-rooms-types.js";
import type { NodeRooms } from "../../src/rooms/node-rooms.js";
import type { RoomRecord } from "../../src/rooms/record.js";
import type { Overlay } from "../../src/rooms/state/overlay.js";

type ReadByApplications =
  | Parameters<NonNullable<RoomDefinition["view" | "migrate"]>>[0]
  | UntypedTask["state"]
  | RoomDetails["state"]
  | RoomStatePayload["state"]
  | Awaited<ReturnType<NodeRooms["state"]>>;

declare const overlay: Overlay;

expectTypeOf(overlay).toExtend<RoomRecord["state"]>();
// @ts-expect-error: it needs `plainOf`.
overlay satisfies ReadByApplications;
