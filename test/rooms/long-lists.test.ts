/** Commits share a record's long lists of timers, failed jobs and members, with what was derived from them. None of it may go stale. */

import fc from "fast-check";
import { channel, error } from "simurgh";
import { describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { KeyedList } from "../../src/rooms/commit/keyed-list.js";
import { LONG_FROM_ITEMS } from "../../src/rooms/once-per-list.js";
import { pass, type RoomClient, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();
const HOUR_MS = 3_600_000;
const keys = Array.from({ length: LONG_FROM_ITEMS + 2 }, (_, index) => `key ${index}`);

describe("a keyed list", () => {
  type Item = { readonly id: string; readonly value: number };
  const idOf = ({ id }: Item) => id;
  const item = fc.record({ id: fc.constantFrom(...keys, "new"), value: fc.nat(3) });
  const step = fc.tuple(fc.constantFrom("set", "delete", "clear", "commit", "discard"), item);

  it("acts like a Map, and no edit reaches a list that it has got or returned", () => {
    fc.assert(
      fc.property(
        fc.array(item, { maxLength: 2 }),
        fc.array(step, { size: "medium" }),
        (duplicates, steps) => {
          const mapOf = (list: readonly Item[]) => new Map(list.map((one) => [one.id, one]));
          let stored: readonly Item[] = Object.freeze([
            ...keys.map((id) => ({ id, value: 0 })),
            ...duplicates,
          ]);
          let [list, model] = [new KeyedList(stored, idOf), mapOf(stored)];

          for (const [kind, one] of steps) {
            if (kind === "set") for (const edited of [list, model]) edited.set(one.id, one);
            if (kind === "delete") for (const edited of [list, model]) edited.delete(one.id);
            if (kind === "clear" && one.value === 0) for (const edited of [list, model]) edited.clear();
            if (kind === "commit") stored = Object.freeze(list.toStored());
            if (kind === "discard") [list, model] = [new KeyedList(stored, idOf), mapOf(stored)];

            expect([list.size, ...keys.map((id) => list.get(id))]).toEqual([
              model.size,
              ...keys.map((id) => model.get(id)),
            ]);
            if (one.value === 1) expect(list.values()).toEqual([...model.values()]);
          }
          expect(list.values()).toEqual([...model.values()]);
        },
      ),
    );
  });

  it("passes its list on unless an item has changed", () => {
    const first = { id: "a", value: 0 };
    const items = [first];
    const list = new KeyedList(items, idOf);

    list.set("a", first);
    list.delete("b");
    expect(list.values()).toBe(items);
  });
});

describe("a room with many timers, failed jobs and members", () => {
  const keyed = z.object({ key: z.string() });

  const crowded = channel<object, { name: string }>()
    .state(() => ({ count: 0, fired: [] as string[] }))
    .join(() => {})
    .leave({ afterMs: HOUR_MS }, () => {})
    .timer("ring", (room, key) => void room.state.fired.push(key))
    .task("mail", { retryMs: 0 }, () => Promise.reject(new Error("no mail server")))
    .action("count", (room) => void room.state.count++)
    .action("fill", (room) => {
      for (const key of keys) room.after(30 * 24 * HOUR_MS, "ring", key);
      for (const key of keys) room.start("mail", key);
    })
    .action("soon", keyed, (room, { key }) => room.after(100, "ring", key))
    .action("cancel", z.object({ name: z.string(), key: z.string() }), (room, { name, key }) =>
      room.cancel(name, key),
    )
    .action("refuse", keyed, (room, { key }) => {
      room.cancel("ring", key);
      return error({ reason: "no" });
    })
    .action("kick", keyed, (room, { key }) => {
      for (const member of room.members) if (member.user === key) room.remove(member);
    })
    .view(({ fired }, _assigns, { members }) => ({
      fired,
      connected: members.filter(({ isConnected }) => isConnected).map(({ user }) => user),
    }));

  async function start() {
    const node = await cluster().start(crowded);
    const members: RoomClient[] = [];
    for (const key of keys) members.push(await node.join("room:1", key));

    const ada = await node.join("room:1");
    await ada.ask("fill");
    await pass(1_000);
    await ada.ask("count");

    /** The keys in the stored text, after another commit that keeps the lists. */
    async function stored() {
      await ada.ask("count");
      const { record = "" } = await (await cluster().open()).read("room:1");
      const jobs: { name: string; key: string; member?: { user: string } }[] = JSON.parse(record).jobs;
      const keysOf = (name: string) =>
        jobs.filter((job) => job.name === name).map(({ key, member }) => member?.user ?? key);

      return {
        timers: keysOf("ring"),
        failed: keysOf("phx_given_up:mail").toSorted(),
        members: keysOf("phx_member"),
      };
    }
    return { node, ada, members, stored };
  }

  const all = { timers: keys, failed: keys.toSorted(), members: [...keys, "Ada"] };
  const without = (list: keyof typeof all) => ({
    ...all,
    [list]: all[list].filter((key) => key !== "key 1"),
  });

  it.each<[what: string, action: string, payload: object, expected: typeof all]>([
    ["all of them after an action that changes only the state", "count", {}, all],
    ["all of them after a refused action", "refuse", {}, all],
    ["no canceled timer", "cancel", { name: "ring" }, without("timers")],
    ["no timer that has fired", "soon", {}, without("timers")],
    ["no canceled failed job", "cancel", { name: "mail" }, without("failed")],
    ["no removed member", "kick", {}, without("members")],
  ])("stores %s", async (_what, action, payload, expected) => {
    const { ada, stored } = await start();

    await ada.ask(action, { ...payload, key: "key 1" });
    await pass(1_000);
    expect(await stored()).toEqual(expected);
  });

  it("drops failed jobs after a week, although nothing else has changed their list", async () => {
    const { stored } = await start();

    vi.setSystemTime(Date.now() + 8 * 24 * HOUR_MS);
    await pass(5_000);
    expect(await stored()).toMatchObject({ timers: keys, failed: [] });
  });

  it("shows a member's disconnect and its return, between commits that keep the members", async () => {
    const { node, ada, members } = await start();

    await members[1]?.ask("phx_leave");
    await pass(100);
    await ada.ask("count");
    expect(ada.state).toEqual({ fired: [], connected: without("members").members });

    await node.join("room:1", "key 1");
    await ada.ask("count");
    expect(ada.state).toEqual({ fired: [], connected: all.members });
  });

  it("keeps nothing of it after an erase", async () => {
    const { node } = await start();

    await settled(node.endpoint.storedRooms.erase("room:1"));
    await pass(1_000);
    const eve = await node.join("room:1", "Eve");

    expect(eve.state).toEqual({ fired: [], connected: ["Eve"] });
    expect((await (await cluster().open()).read("room:1")).record).not.toContain("key 1");
  });
});
