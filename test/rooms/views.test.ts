import fc from "fast-check";
import { channel, error } from "simurgh";
import { describe, expect, it } from "vitest";
import { toJson } from "../../src/channels/delivery/payload.js";
import { type ViewOptions, viewToJson } from "../../src/rooms/clients/view-json.js";
import { deepFreeze } from "../../src/rooms/state/plain-json.js";
import { collectGarbage } from "../support/collect-garbage.js";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const game = channel<{ drawn: { card: number } }, { name: string }>()
  .state(() => ({ deck: [1, 2, 3] }))
  .join(() => {})
  .view(({ deck }, { name }) => ({ cardsLeft: deck.length, name }))
  .action("shuffle", (room) => void room.state.deck.reverse())
  .action("look", () => {})
  .action("cheat", () => error({ reason: "no" }))
  .action("draw", (room) => {
    const card = room.state.deck.pop() ?? 0;
    room.broadcast("drawn", { card });
    return { card };
  })
  .on("rename", (ch) => {
    ch.assigns.name = "Eve";
    return {};
  });

describe.each(["__proto__", "constructor", "toString"])("a view for a user named %s", (user) => {
  type Table = { names: string[]; hands: Record<string, number[]> };
  const table = () =>
    channel<object, { name: string }>()
      .state((): Table => ({ names: [], hands: {} }))
      .join(() => {})
      .action("sit", ({ state }, _payload, { name }) => void state.names.push(name))
      .action("deal", ({ state }, _payload, { name }) => {
        state.hands[name] = [7];
      });

  it("finds nothing under that name until an action sets it", async () => {
    const room = table().view(({ hands }, { name }) => ({ plays: name in hands, hand: hands[name] ?? [] }));
    const client = await (await cluster().start(room)).join("room:1", user);
    expect(client.state).toEqual({ plays: false, hand: [] });

    await client.ask("deal");
    expect(client.state).toEqual({ plays: true, hand: [7] });
  });

  it("works for the others, who find that name in the state", async () => {
    const room = table().view(({ names, hands }) => ({ hands: names.map((name) => hands[name] ?? []) }));
    const node = await cluster().start(room);
    const ada = await node.join("room:1");

    await (await node.join("room:1", user)).ask("sit");
    expect(ada.state).toEqual({ hands: [[]] });
  });

  it("works for the others, who find that name among the members", async () => {
    const room = table()
      .enter(() => {})
      .view(({ hands }, _assigns, { members }) => ({
        cards: members.map(({ assigns }) => hands[assigns.name]?.join() ?? "none"),
      }));
    const node = await cluster().start(room);
    const ada = await node.join("room:1");

    await node.join("room:1", user);
    expect(ada.state).toEqual({ cards: ["none", "none"] });
  });

  it("fails as for any other unknown user", async () => {
    const room = table().view(({ hands }, { name }) => ({ cards: Object(hands)[name].length }));
    const client = await (await cluster().start(room)).join("room:1", user);

    expect(client.payloads("phx_close")).toEqual([{ reason: "view crashed" }]);
  });

  it("can still call an inherited method", async () => {
    const room = table().view(({ hands }, { name }) => ({ name, hands: hands.valueOf() }));
    const client = await (await cluster().start(room)).join("room:1", user);

    expect(client.state).toEqual({ name: user, hands: {} });
  });
});

describe("a view", () => {
  it("that changes its state is told so in the log of each node", async () => {
    const room = channel()
      .state(() => ({ deck: [2, 1] }))
      .join(() => {})
      .view(({ deck }) => ({ deck: Object(deck).sort() }));

    for (const node of await cluster().startThree(room)) {
      await node.join("room:1");
      expect(node.log.join()).toContain("the state that a view gets is frozen");
    }
  });

  it("hides nothing of broadcasts, of replies, or from the server", async () => {
    const node = await cluster().start(game);
    const ada = await node.join("room:1");

    expect(await ada.ask("draw")).toEqual({ status: "ok", response: { card: 3 } });
    expect(ada.payloads("drawn")).toEqual([{ card: 3 }]);
    expect(ada.state).toEqual({ cardsLeft: 2, name: "Ada" });
    expect(await settled(node.endpoint.room("room:1").state())).toEqual({ deck: [1, 2] });
  });

  it("sends each client of a node its own states and diffs", async () => {
    const node = await cluster().start(game);
    const ada = await node.join("room:1", "Ada");
    const bob = await node.join("room:1", "Bob");
    for (const client of [ada, bob]) await client.ask("phx_room_diffs");

    await ada.ask("rename");
    await ada.ask("draw");
    await pass(10);

    expect(bob.state).toEqual({ cardsLeft: 3, name: "Bob" });
    expect(JSON.stringify(ada.payloads("room_diff"))).toContain("Eve");
    expect(JSON.stringify(bob.payloads("room_diff"))).not.toContain("Eve");
  });

  it("runs again for a new state, and not when only the assigns change", async () => {
    const ada = await (await cluster().start(game)).join("room:1");

    for (const event of ["rename", "look", "cheat"]) await ada.ask(event);
    await pass(2_000);
    expect(ada.payloads("room_state")).toHaveLength(1);

    await ada.ask("draw");
    expect(ada.state).toEqual({ cardsLeft: 2, name: "Eve" });
  });

  it("cannot change what the next client sees", async () => {
    const careless = channel<object, { name: string }>()
      .state(() => ({ deck: [1, 2, 3] }))
      .join(() => {})
      .view(({ deck }, { name }) => ({ deck: name === "Eve" ? Object(deck).reverse() : deck }));
    const node = await cluster().start(careless);

    // Whether Eve's view may throw is not the question here.
    await node.join("room:1", "Eve").catch(() => {});
    expect((await node.join("room:1", "Ada")).state).toEqual({ deck: [1, 2, 3] });
  });

  it("leaves the changes that it hides in the version", async () => {
    const ada = await (await cluster().start(game)).join("room:1");

    await ada.ask("shuffle");
    await ada.ask("draw");

    const [before = 0, after] = ada.payloads("room_state").map(({ version }) => Number(version));
    expect(after).toBe(before + 2);
  });
});

describe("the views of a room", () => {
  type Assigns = { readonly name: string };
  const names = ["Ada", "Bob", "Eve"];

  const counter = channel<object, Assigns>()
    .state(() => ({ count: 0 }))
    .join(() => {})
    .action("add", (room) => void room.state.count++);

  async function joinAll(room: Parameters<ReturnType<typeof cluster>["start"]>[0]) {
    const node = await cluster().start(room);
    const clients = [];
    for (const name of names) clients.push(await node.join("room:1", name));
    return clients;
  }

  it("run once for each state if they do not read their assigns", async () => {
    const counts: number[] = [];
    const clients = await joinAll(
      counter.view(({ count }) => {
        counts.push(count);
        return { count };
      }),
    );

    await clients[0]?.ask("add");
    await pass(10);

    expect(clients.map(({ state }) => state)).toEqual(names.map(() => ({ count: 1 })));
    expect(counts).toEqual([0, 1]);
  });

  const nobody = { name: "" };

  it.each<[string, (state: { count: number }, assigns: Assigns) => object]>([
    ["a default parameter", (_state, { name } = nobody) => ({ name })],
    ["a rest parameter", (...all) => ({ name: all[1].name })],
    ["a clone", (_state, assigns = nobody) => structuredClone(assigns)],
    ["their result", (_state, assigns = nobody) => assigns],
    ["some states only", ({ count }, assigns = nobody) => (count === 0 ? {} : { ...assigns })],
  ])("stay personal if they read their assigns in %s", async (_what, view) => {
    const clients = await joinAll(counter.view(view));

    await clients[0]?.ask("add");
    await pass(10);
    expect(clients.map(({ state }) => Object(state).name)).toEqual(names);
  });

  it("read a frozen container no more often for three clients than for one", async () => {
    let reads = 0;
    const spy: ProxyHandler<object> = {
      ownKeys(target) {
        reads++;
        return Reflect.ownKeys(target);
      },
    };
    const boards = [0, 1, 2].map(
      (count) => new Proxy(deepFreeze({ ...Array.from({ length: 100 }, () => 0), count }), spy),
    );
    const node = await cluster().start(
      counter.view(({ count }, { name }) => ({ name, board: boards[count] })),
    );

    const ada = await node.join("room:1", "Ada");
    await ada.ask("phx_room_diffs");

    async function readsOfAction(): Promise<number> {
      reads = 0;
      await ada.ask("add");
      await pass(10);
      return reads;
    }

    const readsForOne = await readsOfAction();
    for (const name of ["Bob", "Eve"]) await (await node.join("room:1", name)).ask("phx_room_diffs");

    expect(await readsOfAction()).toBe(readsForOne);
    expect(ada.payloads("room_diff").at(-1)?.changes).toEqual([["set", ["board", "count"], 2]]);
  });
});

describe("the result of a view", () => {
  it("keeps the containers of the frozen state", () => {
    const state = deepFreeze({ cards: [{ id: 1 }, { id: 2 }] });
    const result = Object(viewToJson({ all: state.cards, mine: state.cards.slice(1) }));

    expect(result.all).toBe(state.cards);
    expect(result.mine[0]).toBe(state.cards[1]);
  });

  it.each<[string, unknown]>([
    ["missing values", { a: undefined, b: () => {}, list: [undefined, Symbol(), Number.NaN], c: 1 / 0 }],
    ["toJSON", { at: new Date(0), named: { toJSON: (key: string) => key }, none: { toJSON() {} } }],
    ["instances", { map: new Map([[1, 2]]), boxed: Object(1), deep: { error: new Error("no") } }],
    ["an error", { error: new Error("no") }],
    ["the key __proto__", JSON.parse('{"__proto__":{"a":1},"b":2}')],
    [
      "frozen values that are no JSON",
      deepFreeze({ a: { b: undefined }, c: [Number.NaN], d: [new Date(0)] }),
    ],
  ])("is what JSON makes of %s", (_what, result) => {
    const text = toJson(result, { onLoss() {} });
    expect(viewToJson(result)).toEqual(JSON.parse(text));
    expect(JSON.stringify(viewToJson(result))).toBe(text);
  });

  it("follows a frozen object whose parts can change", () => {
    const inner = { count: 0 };
    const shallow = Object.freeze({ inner });
    const computed = Object.freeze({
      get count() {
        return inner.count;
      },
    });

    const first = viewToJson({ shallow, computed });
    inner.count++;

    expect(first).toEqual({ shallow: { inner: { count: 0 } }, computed: { count: 0 } });
    expect(viewToJson({ shallow, computed })).toEqual({
      shallow: { inner: { count: 1 } },
      computed: { count: 1 },
    });
  });

  it("is refused if JSON cannot write it", () => {
    const circle: unknown[] = [];
    circle.push(circle);

    for (const result of [{ circle }, { big: 1n }, { later: Promise.resolve() }])
      expect(() => viewToJson(result)).toThrow(expect.objectContaining({ code: "payload_not_json" }));
  });
});

describe("a view beside an earlier result", () => {
  const part = () => ({ a: 1, b: "x", list: [null, {}] });
  const earlier = viewToJson({ part: part() });

  /** The text or the error, and the losses. */
  function outcomeOf(result: unknown, options: ViewOptions) {
    const losses: string[] = [];
    const onLoss = ({ message }: Error) => void losses.push(message);

    try {
      return [JSON.stringify(viewToJson(result, { ...options, refusesInherited: true, onLoss })), losses];
    } catch (cause) {
      return [String(cause), losses];
    }
  }

  it("shares the equal parts, and changes none of them", () => {
    const before = Object(viewToJson({ n: 1, same: part(), items: [part(), part()] }));
    const text = JSON.stringify(before);
    const result = { n: 2, same: { ...part(), none: undefined }, items: [part(), { ...part(), a: 2 }] };
    const after = Object(viewToJson(result, { earlier: before }));

    expect(after.same).toBe(before.same);
    expect(after.items[0]).toBe(before.items[0]);
    expect(JSON.stringify(after)).toBe(JSON.stringify(result));
    expect(JSON.stringify(before)).toBe(text);
  });

  it("keeps the containers of the new state, also if they equal those of the old one", () => {
    const [oldCards, cards] = [deepFreeze([{ id: 1 }]), deepFreeze([{ id: 1 }])];
    const before = viewToJson({ board: { cards: oldCards } });

    expect(Object(viewToJson({ board: { cards } }, { earlier: before })).board.cards).toBe(cards);
  });

  it.each<[string, unknown]>([
    ["another value", { ...part(), a: 2 }],
    ["another type", { ...part(), a: "1" }],
    ["another order of keys", { b: "x", a: 1, list: [null, {}] }],
    ["one more key", { ...part(), c: 1 }],
    ["one key less", { a: 1, b: "x" }],
    ["an undefined field", { ...part(), list: undefined }],
    ["an inherited field", Object.assign(Object.create({ list: [null, {}] }), { a: 1, b: "x" })],
    ["a longer list", { ...part(), list: [null, {}, 1] }],
    ["a shorter list", { ...part(), list: [null] }],
    ["an object for a list", { ...part(), list: { 0: null, 1: {}, length: 2 } }],
    ["a list for an object", { ...part(), list: [null, []] }],
    ["an undefined item", { ...part(), list: [undefined, {}] }],
    ["NaN", { ...part(), list: [Number.NaN, {}] }],
    ["a Date", { ...part(), list: [null, new Date(0)] }],
    ["a Map", { ...part(), list: [null, new Map([[1, 2]])] }],
    ["an iterator", { ...part(), list: [null, [1].values()] }],
    ["a promise", { ...part(), list: [null, Promise.resolve()] }],
    ["Object.prototype", { ...part(), list: [null, Object.prototype] }],
    ["a hidden toJSON", Object.defineProperty(part(), "toJSON", { value: () => "other" })],
    ["a list with toJSON", { ...part(), list: Object.assign([null, {}], { toJSON: () => "other" }) }],
  ])("is the same as without it, for %s", (_what, value) => {
    expect(outcomeOf({ part: value }, { earlier })).toEqual(outcomeOf({ part: value }, {}));
  });

  it("is the same as without it, for any JSON", () => {
    const leaf = fc.constantFrom(null, 0, "", "a", true);
    const key = fc.constantFrom("a", "1", "constructor", "__proto__");
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof(
        { maxDepth: 5 },
        leaf,
        fc.array(tie("value"), { maxLength: 2 }),
        fc.array(fc.tuple(key, tie("value")), { maxLength: 2 }).map(Object.fromEntries),
      ),
    }));

    fc.assert(
      fc.property(value, value, (a, b) => {
        const result = structuredClone([b, a, [a, b]]);
        expect(outcomeOf(result, { earlier: viewToJson([a, a, [a, a]]) })).toEqual([
          JSON.stringify(result),
          [],
        ]);
      }),
    );
  });

  it("counts the shared parts against the limit", () => {
    for (let weightMax = 0; weightMax < 2_000; weightMax += 7)
      expect(outcomeOf({ part: part() }, { earlier, weightMax })).toEqual(
        outcomeOf({ part: part() }, { weightMax }),
      );
  });

  it("keeps no earlier version of a text that it has cut into lines", async () => {
    const room = channel<object, { name: string }>()
      .state(() => ({ text: "" }))
      .join(() => {})
      .action("add", ({ state }) => {
        state.text += `${state.text.length} ${"x".repeat(4_000)}\n`;
      })
      .view(({ text }, { name }) => ({ name, lines: text.split("\n").map((line) => ({ line })) }));
    const node = await cluster().start(room);
    const [ada, bob] = [await node.join("room:1", "Ada"), await node.join("room:1", "Bob")];

    const heapAfter = async (lines: number) => {
      for (let line = 0; line < lines; line++) await ada.ask("add");
      // The test's clients keep each state.
      for (const { events } of [ada, bob]) events.length = 0;
      collectGarbage();
      return process.memoryUsage().heapUsed;
    };
    const before = await heapAfter(1);

    // All versions together have 7 MB.
    expect((await heapAfter(60)) - before).toBeLessThan(4_000_000);
  });

  it("gives each client its own fields, while they become equal and differ again", async () => {
    const room = channel<object, { name: string }>()
      .state(() => ({ cards: { Ada: 1, Bob: 1, Cyd: 2 } as Record<string, number> }))
      .join(() => {})
      .action("draw", ({ state }, _payload, { name }) => {
        state.cards[name] = (state.cards[name] ?? 0) + 1;
      })
      .view(({ cards }, { name }) => ({ hand: [{ card: cards[name] }] }));
    const node = await cluster().start(room);
    const clients = [
      await node.join("room:1", "Ada"),
      await node.join("room:1", "Bob"),
      await node.join("room:1", "Cyd"),
    ];

    for (const [drawer, cards] of [
      [1, [1, 2, 2]],
      [0, [2, 2, 2]],
      [2, [2, 2, 3]],
    ] as const) {
      await clients[drawer]?.ask("draw");
      await pass(10);
      expect(clients.map(({ state }) => state)).toEqual(cards.map((card) => ({ hand: [{ card }] })));
    }
  });
});

it.each(["constructor", "toString", "__proto__"])(
  "hides %s from a view that also calls hasOwnProperty",
  async (user) => {
    const room = channel<Record<never, never>, { name: string }>()
      .state(() => ({ admins: {} }))
      // biome-ignore lint/suspicious/noPrototypeBuiltins: programs do this.
      .view(({ admins }, { name }) => ({ isOwn: admins.hasOwnProperty(name), isIn: name in admins }))
      .join(() => {});
    const client = await (await cluster().start(room)).join("room:1", user);

    expect(client.state).toEqual({ isOwn: false, isIn: false });
  },
);
