import type { Payload } from "../../channels/delivery/broadcast.js";
import { REJOIN_PARAM, REJOIN_PUSHES_MAX, type RoomRejoin } from "../../channels/protocol/room.js";
import { isRecord } from "../../shared/json.js";

/** The epoch becomes a part of a key in the store. */
const EPOCH = /^[a-z0-9.-]{1,100}$/;

interface TakenRejoin {
  /** Undefined: the client was in no room of this topic, or does not say. */
  readonly rejoin: Required<RoomRejoin> | "invalid" | undefined;
  readonly params: Payload;
}

/** Takes `phx_room` out of the params of a join. A page may send it without an epoch before its first state. */
export function takeRejoin(given: Payload): TakenRejoin {
  if (!isRecord(given) || !(REJOIN_PARAM in given)) return { rejoin: undefined, params: given };

  const { [REJOIN_PARAM]: param, ...params } = given;
  return { rejoin: readRejoin(param ?? {}), params };
}

function readRejoin(param: unknown): TakenRejoin["rejoin"] {
  if (!isRecord(param)) return "invalid";

  const { epoch, pushes = [], anew = false } = param;
  if (epoch === undefined || epoch === null) return undefined;

  if (typeof epoch !== "string" || !EPOCH.test(epoch) || typeof anew !== "boolean") return "invalid";
  if (!Array.isArray(pushes) || pushes.length > REJOIN_PUSHES_MAX || !pushes.every(isPush)) return "invalid";
  return { epoch, pushes, anew };
}

function isPush(push: unknown): push is [ref: string, event: string] {
  return Array.isArray(push) && typeof push[0] === "string" && typeof push[1] === "string";
}
