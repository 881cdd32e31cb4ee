import type { Payload } from "../../channels/delivery/broadcast.js";
import {
  type KnownBlocks,
  REJOIN_PARAM,
  REJOIN_PUSHES_MAX,
  type RoomRejoin,
} from "../../channels/protocol/room.js";
import { isRecord } from "../../shared/json.js";

/** The epoch becomes a part of a key in the store. */
const EPOCH = /^[a-z0-9.-]{1,100}$/;

/** These allow the blocks of a state of up to 100 MB. */
const BLOCK_BYTES_MIN = 128;
const BLOCK_BYTES_MAX = 32_000;
const HASHES_LENGTH_MAX = 64_000;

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

  const { epoch, pushes = [], anew = false, blocks } = param;
  if (epoch === undefined || epoch === null) return undefined;

  if (typeof epoch !== "string" || !EPOCH.test(epoch) || typeof anew !== "boolean") return "invalid";
  if (!Array.isArray(pushes) || pushes.length > REJOIN_PUSHES_MAX || !pushes.every(isPush)) return "invalid";
  return { epoch, pushes, anew, blocks: readBlocks(blocks) };
}

/** Blocks only save bytes, so the join goes on without those that this node cannot use. */
function readBlocks(blocks: unknown): KnownBlocks | undefined {
  const { size, hashes } = Object(blocks);
  const isSize = Number.isInteger(size) && size >= BLOCK_BYTES_MIN && size <= BLOCK_BYTES_MAX;
  const isUsable = isSize && typeof hashes === "string" && hashes.length <= HASHES_LENGTH_MAX;
  return isUsable ? { size, hashes } : undefined;
}

function isPush(push: unknown): push is [ref: string, event: string] {
  return Array.isArray(push) && typeof push[0] === "string" && typeof push[1] === "string";
}
