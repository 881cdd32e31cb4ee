import type { RoomHost } from "../room-host.js";
import { RoomStorage } from "../storage/room-storage.js";

/** A full store is freed to this share of its limit, so that the next writes find space. */
const FREED_TO_SHARE = 63 / 64;

/** Removes unchanged rooms from a full memory store, until it has some space or none is left to go. */
export async function makeWay({ store, context }: RoomHost): Promise<void> {
  const { clock, memory, unchangedRooms } = context;

  for (const [topic, tag] of unchangedRooms.take(clock.monotonic())) {
    await store.remove(topic, tag);
    await new RoomStorage(store, topic, context).removeRemains(undefined);
    if ((store.heapBytes ?? 0) < memory.bytesMax * FREED_TO_SHARE) return;
  }
}
