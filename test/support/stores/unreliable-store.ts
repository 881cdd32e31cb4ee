import { memoryStore, type RoomStore, type Store } from "../../../src/index.js";

/** A store in memory that can be taken away. */
export function unreliableStore() {
  const inner = memoryStore();
  const control = { isAway: false };

  const store: Store = {
    name: inner.name,
    async rooms(host) {
      return new Proxy(await inner.rooms(host), {
        get(rooms, name: keyof RoomStore) {
          const member: unknown = rooms[name];
          if (typeof member !== "function") return member;
          return control.isAway && name !== "close"
            ? () => Promise.reject(new Error("away"))
            : member.bind(rooms);
        },
      });
    },
  };
  return { store, control };
}
