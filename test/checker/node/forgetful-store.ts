import { randomUUID } from "node:crypto";
import type { Store } from "simurgh";

/** A store in which each process has its own records of revocations, so they end with it. The checker must notice that. */
export function withoutStoredRevocations(store: Store): Store {
  const suffix = `:${randomUUID()}`;
  const ownName = (room: string) => (room.startsWith("phx_cluster:revocations:") ? room + suffix : room);

  return {
    ...store,

    async rooms(host) {
      const rooms = await store.rooms(host);
      const read = rooms.read.bind(rooms);
      const tags = rooms.tags.bind(rooms);
      const write = rooms.write.bind(rooms);

      rooms.read = (room) => read(ownName(room));
      rooms.tags = (names) => tags(names.map(ownName));
      rooms.write = (given) => write({ ...given, room: ownName(given.room) });
      return rooms;
    },
  };
}
