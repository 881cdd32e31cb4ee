import { SimurghError } from "../../shared/errors.js";
import { headOf, ROOM_FORMAT } from "../record.js";
import { readRestores } from "../saves/restore-watch.js";
import { RoomStorage } from "../storage/room-storage.js";
import { type AdminHost, nowMsOf } from "./admin-host.js";
import { requireState, requireWhole } from "./input-checks.js";
import { commitAsOperator } from "./operator-commit.js";
import { markOfChosen } from "./resolve-saves.js";
import type { SetStateOptions } from "./stored-rooms-types.js";

export async function setState(
  host: AdminHost,
  topic: string,
  given: unknown,
  { stateVersion, ifRevision }: SetStateOptions,
): Promise<{ revision: number }> {
  const state = requireState(given);
  if (stateVersion !== undefined) requireWhole("stateVersion", stateVersion);
  if (ifRevision !== undefined) requireWhole("ifRevision", ifRevision);

  const nowMs = await nowMsOf(host);
  const restores = await readRestores(host.store);
  const { record } = await commitAsOperator(host, topic, async (base, { version, tag }) => {
    if (base?.status !== "open") return undefined;
    if (ifRevision !== undefined && base.revision !== ifRevision)
      throw new SimurghError("room_changed", `${topic} is now at revision ${base.revision}: read it again`);

    // Nodes tell the age of an outbox by the time of its record.
    const passedMs = base.outbox.length > 0 ? 0 : Math.max(nowMs - base.committedAtMs, 0);
    return {
      ...headOf({ ...base, format: ROOM_FORMAT }),
      version,
      tag,
      state,
      stateVersion: stateVersion ?? base.stateVersion,
      revision: version,
      committedAtMs: base.committedAtMs + passedMs,
      expiresAtMs: base.expiresAtMs === null ? null : base.expiresAtMs + passedMs,
      saves: markOfChosen(topic, base, restores, nowMs),
    };
  });
  if (record === undefined) throw roomNotFound(topic);

  await new RoomStorage(host.store, topic, host).removeSnapshots(undefined);
  return { revision: record.revision };
}

export function roomNotFound(topic: string): SimurghError {
  return new SimurghError("room_not_found", `the room ${topic} has not been created or has ended`);
}
