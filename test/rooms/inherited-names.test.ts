/** Which run of an action counts, if names such as `constructor` may be involved. */

import equal from "fast-deep-equal";
import { channel, error, type Room } from "simurgh";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const names = Object.getOwnPropertyNames(Object.prototype);
const crashed = { reason: "action crashed" };
const withComment = z.object({ comment: z.string() });

describe.each([
  ["small", []],
  ["large", Array(1_001).fill(0)],
])("in a %s state", (_size, padding) => {
  describe.each(["fine", "a constructor", names.join(" ")])("with the comment %j", (comment) => {
    const order = () => ({ item: "tea" });
    type Shop = { orders: { item: string }[]; padding: number[] };

    it.each<[string, (room: Room<Shop, { ordered: object }>) => void]>([
      ["change the state", ({ state }) => void state.orders.push(order())],
      ["broadcast", (room) => room.broadcast("ordered", {})],
      ["start a task", (room) => room.start("charge")],
      ["end the room", (room) => room.end()],
    ])("an action that throws a TypeError does not go on to %s", async (_what, goOn) => {
      let charges = 0;
      const shop = channel<{ ordered: object }>()
        .state((): Shop => ({ orders: [order()], padding }))
        .join(() => {})
        .task("charge", async () => void charges++)
        .action("order", withComment, (room) => {
          if (room.state.orders.some((earlier) => equal(earlier, order())))
            throw new TypeError("ordered already");
          goOn(room);
        });
      const node = await cluster().start(shop);
      const client = await node.join("room:1");

      expect((await client.ask("order", { comment })).response).toEqual(crashed);
      await pass(100);

      expect(client.state).toEqual({ orders: [order()], padding });
      expect([charges, client.payloads("ordered"), client.payloads("phx_close")]).toEqual([0, [], []]);
      expect(node.log).toEqual([expect.stringMatching(/^action crashed .*TypeError: ordered already/)]);
    });
  });

  it("an ordinary bug is logged, even if the action would not reach it with hidden names", async () => {
    const room = channel()
      .state(() => ({ seat: { row: 1 }, padding }))
      .join(() => {})
      .action("look", ({ state }) => ({
        name: equal(state.seat, { row: 1 }) ? Object(state).guest.name : "",
      }));
    const node = await cluster().start(room);

    expect((await settled(node.endpoint.room("room:1").call("look"))).response).toEqual(crashed);
    expect(node.log).toEqual([expect.stringMatching(/^action crashed .*TypeError/)]);
  });

  it.each(names)("an action that checks one object and writes another refuses the key %s", async (item) => {
    const room = channel()
      .state(() => ({ prices: {} as Record<string, number>, cart: {} as Record<string, number>, padding }))
      .join(() => {})
      .action("buy", z.object({ item: z.string() }), ({ state: { prices, cart } }, { item }) => {
        const price = prices[item];
        if (!price) return error({ reason: "unknown" });

        cart[item] = (cart[item] ?? 0) + price;
        return {};
      });
    const client = await (await cluster().start(room)).join("room:1");

    await client.ask("buy", { item });
    expect(JSON.stringify(Object(client.state).cart)).toBe("{}");
  });

  it("an enter that throws a TypeError admits nobody", async () => {
    const room = channel<object, { name: string }>()
      .state(() => ({ banned: [{ name: "road constructor" }], padding }))
      .join(() => {})
      .enter(({ state }, { assigns: { name } }) => {
        if (state.banned.some((user) => equal(user, { name }))) throw new TypeError("banned");
      });

    await expect((await cluster().start(room)).join("room:1", "road constructor")).rejects.toThrow(
      crashed.reason,
    );
  });

  describe.each(names)("a user named %s", (name) => {
    const club = () =>
      channel<object, { name: string }>()
        .state(() => ({ admins: { Ada: true } as Record<string, boolean>, isOpen: false, padding }))
        .join(() => {});

    it("is no admin until an action says so", async () => {
      const room = club()
        .action("open", ({ state }, _payload, { name }) => {
          if (!state.admins[name]) return error({ reason: "not an admin" });
          state.isOpen = true;
          return {};
        })
        .action("promote", ({ state }, _payload, { name }) => {
          state.admins[name] = true;
        });
      const client = await (await cluster().start(room)).join("room:1", name);

      expect((await client.ask("open")).response).toEqual({ reason: "not an admin" });
      await client.ask("promote");
      expect((await client.ask("open")).status).toBe("ok");
    });

    it("does not enter as a member", async () => {
      const room = club().enter(({ state }, { assigns }) =>
        assigns.name in state.admins ? undefined : error({ reason: "not an admin" }),
      );

      await expect((await cluster().start(room)).join("room:1", name)).rejects.toThrow("not an admin");
    });
  });
});

it("a name deep in the assigns is the caller's own, and hides no other name", async () => {
  const room = channel<object, { user: { teams: string[] } }>()
    .state(() => ({ teams: {} }))
    .join(() => {})
    .action("look", ({ state: { teams } }) => ({ found: ["valueOf" in teams, "constructor" in teams] }));
  const handle = (await cluster().start(room)).endpoint.room("room:1");

  const { response } = await settled(handle.call("look", {}, { assigns: { user: { teams: ["ValueOf"] } } }));
  expect(response).toEqual({ found: [false, true] });
});

describe("a comment with all inherited names", () => {
  async function runsOf(use: (state: Record<string, unknown>, comment: string) => unknown) {
    let runs = 0;
    const room = channel()
      .state(() => ({}))
      .join(() => {})
      .action("say", withComment, ({ state }, { comment }) => {
        runs++;
        use(state, comment);
      });
    const handle = (await cluster().start(room)).endpoint.room("room:1");

    expect((await settled(handle.call("say", { comment: names.join(" ") }))).status).toBe("ok");
    return { runs, keys: Object.keys(Object(await settled(handle.state()))) };
  }

  it("costs an action one more run", async () => {
    expect(await runsOf((state, comment) => Object.assign(state, { comment }))).toEqual({
      runs: 2,
      keys: ["comment"],
    });
  });

  it("costs no more if all its words become keys", async () => {
    const addAll = (state: Record<string, unknown>, comment: string) => {
      for (const word of comment.split(" ")) state[word] ??= [];
    };

    expect(await runsOf(addAll)).toEqual({ runs: 1, keys: names });
  });
});
