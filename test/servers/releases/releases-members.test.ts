import { channel, createEndpoint, memoryStore, type RoomStore, type Store, socket } from "simurgh";
import { connect } from "simurgh/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { loadRelease, type ReleaseWithStores } from "../../support/releases/releases.js";
import { until } from "../../support/wait.js";

/** The store of a cluster that has run 0.3.0. It never answers the writes that `isLost` names. */
function existing(inner: Store, isLost: (room: string) => boolean = () => false): Store {
  return {
    name: inner.name,
    async rooms(host) {
      const rooms = await inner.rooms(host);
      return {
        identity: rooms.identity,
        read: (room) => rooms.read(room),
        tags: (names) => rooms.tags(names),
        log: (room, after) => rooms.log(room, after),
        write: (write) => (isLost(write.room) ? new Promise(() => {}) : rooms.write(write)),
        remove: (room, tag) => rooms.remove(room, tag),
        due: (fromMs, untilMs, limit) => rooms.due(fromMs, untilMs, limit),
        close: () => rooms.close(),
      } satisfies RoomStore;
    },
  };
}

const gameOf = (define: typeof channel) =>
  define()
    .state(() => ({ score: 0, leaves: 0 }))
    .join(() => {})
    .action("score", (room) => void room.state.score++)
    .action("quit", (room) => room.end());

/** It has no link to the other nodes, so it writes the room itself. */
async function startOld(store: Store) {
  const old = await loadRelease<ReleaseWithStores>("0.3.0");
  const sockets = { "/socket": old.socket().channel("game:*", gameOf(old.channel)) };
  const endpoint = old.createEndpoint({ sockets, store, logger: false });

  await endpoint.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => endpoint.stop());
  return endpoint.room("game:1");
}

async function startNew(store: Store, saved: unknown[] = []) {
  const game = gameOf(channel)
    .leave({ afterMs: 0 }, (room) => void room.state.leaves++)
    .view((state, _assigns, { members }) => ({ ...state, members: members.length }))
    .action("finish", (room) => {
      room.state.score = 10;
      room.start("save");
      room.end();
    })
    .task("save", async ({ state }) => saved.push(state));
  const endpoint = createEndpoint({
    sockets: { "/socket": socket().channel("game:*", game) },
    store,
    logger: false,
  });

  await endpoint.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => endpoint.stop());
  return endpoint;
}

describe("a node of 0.3.0 that writes a room", () => {
  it("keeps its members, and they get the last state", async () => {
    const store = existing(memoryStore());
    const [old, young] = [await startOld(store), await startNew(store)];
    const [ada, bob] = [(await connect(young)).channel("game:1"), (await connect(young)).channel("game:1")];
    await ada.join();
    await bob.join();

    await old.call("score");
    await bob.leave();
    await until(async () => (await ada.state()).leaves === 1, "Bob has left");
    expect(await ada.state()).toEqual({ score: 1, leaves: 1, members: 1 });

    await Promise.all([old.call("score"), old.call("quit")]);
    await until(async () => (await ada.state()).score === 2, "Ada has the last state");
  });

  it("keeps the last tasks of the room before", async () => {
    const store = memoryStore();
    const saved: unknown[] = [];
    const stuck = await startNew(existing(store, (room) => room.startsWith("phx_last:")));
    const old = await startOld(store);

    await stuck.room("game:1").call("finish");
    await old.call("score");
    await startNew(existing(store), saved);

    await until(() => saved.length > 0, "the task has run");
    expect([saved, await old.state()]).toEqual([[{ score: 10, leaves: 0 }], { score: 1, leaves: 0 }]);
  });
});
