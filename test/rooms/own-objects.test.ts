/** An object that outlives a callback never hands one room's data to another. */
import { types } from "node:util";
import { channel, error } from "simurgh";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { z as z3 } from "zod/v3";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

// biome-ignore lint/suspicious/noExplicitAny: each case has a state of its own shape.
type Loose = any;
type Body = (room: Loose, shared: Loose, card: string) => unknown;

const createShared = () => ({ hand: [], profile: { name: "" }, scores: {}, deck: ["a", "b", "c"] });
const store: Body = (room, shared) => {
  room.state.player = { ...shared };
};

async function open(body: Body, { padding = 0, warmUps = 0, reads = 0, isLoaded = false } = {}) {
  const shared = createShared();
  const card = z.object({ card: z.string() });
  const game = channel()
    .state(
      (): Loose => ({
        list: [],
        seats: Array(16).fill(null),
        padding: Array(padding).fill({}),
        ...(isLoaded && shared),
      }),
    )
    .join(() => {})
    .task("play", { retryMs: 0 }, (task) => task.update((room) => void body(room, shared, task.key)))
    .action("play", card, (room, { card }) =>
      card === ""
        ? void Array.from({ length: reads }, () => room.state.list)
        : (body(room, shared, card) as Loose),
    )
    .action("start", card, (room, { card }) => room.start("play", card))
    .action("sit", (room) => void store(room, shared, ""));
  const node = await cluster().start(game);

  const call = (topic: string, action: string, card = "") =>
    settled(node.endpoint.room(topic).call(action, { card }));
  await settled(
    Promise.all(
      Array.from({ length: warmUps }, () => node.endpoint.room("room:0").call("play", { card: "" })),
    ),
  );

  const stateOf = async (topic: string): Promise<Loose> => settled(node.endpoint.room(topic).state());
  return { shared, call, stateOf, log: () => node.log.join() };
}

/** Each changes the shared object through the state. */
const throughState: Record<string, Body> = {
  "a push to a list of a spread": (room, shared, card) => {
    room.state.player = { ...shared };
    room.state.player.hand.push(card);
  },
  "a pop": (room, shared) => {
    room.state.deck = shared.deck;
    room.state.deck.pop();
  },
  "a field": (room, shared, card) => {
    room.state.list.push({ ...shared });
    room.state.list.at(-1).profile.name = card;
  },
  "a new key": (room, shared, card) => {
    room.state.scores = shared.scores;
    room.state.scores[card] ??= 0;
  },
  "a push below a new object": (room, shared, card) => {
    room.state.players = {};
    room.state.players.ada = { ...shared };
    room.state.players.ada.hand.push(card);
  },
  "a pop in a new state": (room, shared) => {
    room.state = {};
    room.state.deck = shared.deck;
    room.state.deck.pop();
  },
  "a push in a long list": (room, shared, card) => {
    room.state.seats[0] = { ...shared };
    room.state.seats[0].hand.push(card);
  },
  "a new state": (room, shared, card) => {
    room.state = { ...shared };
    room.state.hand.push(card);
  },
};

const beforeStoring: Body = (room, shared, card) => {
  const player = { ...shared };
  player.hand.push(card);
  room.state.player = player;
};

async function expectRefusal({ call, stateOf, log }: Awaited<ReturnType<typeof open>>, action: string) {
  expect(await call("room:2", action, "bob's")).toMatchObject({ response: { reason: "action crashed" } });
  expect(await stateOf("room:2")).toBeUndefined();
  expect(log()).toContain("a shared object");
}

describe.each([
  ["a small state", {}],
  ["a large state", { padding: 1_001 }],
])("in %s, a later room's action fails", (_size, size) => {
  describe.each(Object.entries(throughState))("after %s", (_name, body) => {
    it.each(["play", "sit"])("if it is %s", async (action) => {
      const scene = await open(body, { ...size, warmUps: 150 });
      expect(await scene.call("room:1", "play", "ada's")).toMatchObject({ status: "ok" });

      await expectRefusal(scene, action);
      expect(Object.isFrozen(scene.shared.hand)).toBe(false);
    });

    it("that was refused", async () => {
      const scene = await open((...given) => body(...given) ?? error(), size);
      await scene.call("room:1", "play", "ada's");

      await expectRefusal(scene, "sit");
    });
  });

  describe.each([...Object.entries(throughState), ["a push before storing", beforeStoring] as const])(
    "after %s",
    (_name, body) => {
      it("in an action that gets plain copies", async () => {
        const scene = await open(body, { ...size, warmUps: 1, reads: 5_000 });
        await scene.call("room:1", "play", "ada's");

        await expectRefusal(scene, "play");
      });

      it("in such an action, if the object has been stored before", async () => {
        const scene = await open(body, { ...size, warmUps: 1, reads: 5_000 });
        await scene.call("room:3", "sit");
        await scene.call("room:1", "play", "ada's");

        await expectRefusal(scene, "sit");
      });

      it("in a task", async () => {
        const scene = await open(body, size);
        await scene.call("room:1", "start", "ada's");
        await pass(100);

        await expectRefusal(scene, "play");
      });
    },
  );
});

it("a later room isn't created from an object that an action has changed", async () => {
  const scene = await open(throughState["a new state"] as Body, { isLoaded: true });
  await scene.call("room:1", "play", "ada's");

  await expectRefusal(scene, "play");
});

it("a schema's default isn't handed to another room", async () => {
  const game = channel()
    .state((): Loose => ({}))
    .join(() => {})
    .action("play", z3.object({ card: z3.string(), hand: z3.any().default([]) }), (room, { card, hand }) => {
      room.state.hand = hand;
      room.state.hand.push(card);
    });
  const { endpoint } = await cluster().start(game);

  expect(await settled(endpoint.room("room:1").call("play", { card: "ada's" }))).toMatchObject({
    status: "ok",
  });
  expect(await settled(endpoint.room("room:2").call("play", { card: "bob's" }))).toMatchObject({
    status: "error",
  });
});

describe.each([
  ["a draft", {}],
  ["plain copies", { warmUps: 1, reads: 5_000 }],
  ["a large state", { padding: 1_001 }],
])("in %s, it keeps working to", (_when, options) => {
  it.each<[string, Body, object]>([
    [
      "change a new object through either reference",
      (room, _shared, card) => {
        const player = { hand: [card] };
        room.state.player = player;
        player.hand.push("x");
        room.state.player.hand.push("y");
      },
      { hand: ["constructor", "x", "y"] },
    ],
    ["store an unchanged constant", store, createShared()],
    [
      "change a copy of a constant",
      (room, shared, card) => {
        room.state.player = structuredClone(shared);
        room.state.player.hand.push(card);
      },
      { ...createShared(), hand: ["constructor"] },
    ],
    [
      "replace a part of a spread",
      (room, shared, card) => {
        room.state.player = { ...shared };
        room.state.player.hand = [card];
      },
      { ...createShared(), hand: ["constructor"] },
    ],
  ])("%s", async (_name, body, player) => {
    const { call, stateOf } = await open(body, options);

    // This card makes the action run several times.
    for (const topic of ["room:1", "room:2", "room:2"]) {
      expect(await call(topic, "play", "constructor")).toMatchObject({ status: "ok" });
      expect((await stateOf(topic)).player).toEqual(player);
    }
  });
});

it("a rerun can change its payload again", async () => {
  let runs = 0;
  const game = channel()
    .state((): Loose => ({}))
    .join(() => {})
    .action("play", z.any(), (room, payload) => {
      runs++;
      room.state.hand = payload.hand;
      room.state.hand.push("x");
    });
  const room = (await cluster().start(game)).endpoint.room("room:1");

  await settled(room.call("play", { hand: ["constructor"] }));

  expect(runs).toBeGreaterThan(1);
  expect(await settled(room.state())).toEqual({ hand: ["constructor", "x"] });
});

it("a task can store its own object after each change, and an initializer one from a cache", async () => {
  const cached = { title: "first" };
  const job = channel()
    .state((): Loose => ({ cached }))
    .join(() => {})
    .task("count", async (task) => {
      const progress = { steps: [] as number[] };
      for (const step of [1, 2]) {
        progress.steps.push(step);
        await task.update((room) => {
          room.state.progress = progress;
          room.state.progress.steps.push(0);
        });
      }
    })
    .action("start", (room) => room.start("count"));
  const { endpoint } = await cluster().start(job);

  for (const title of ["first", "second"]) {
    cached.title = title;
    await settled(endpoint.room(`room:${title}`).call("start"));
    await pass(100);

    expect(await settled(endpoint.room(`room:${title}`).state())).toEqual({
      cached: { title },
      progress: { steps: [1, 0, 2, 0] },
    });
  }
});

it("a later room's action fails even if it would store only a copy of what has changed", async () => {
  const scene = await open((room, shared, card) => {
    room.state.player = { ...shared };
    room.state.player.hand.push(card);
    room.state.player.hand = room.state.player.hand.slice(-5);
  });
  await scene.call("room:1", "play", "ada's");

  await expectRefusal(scene, "play");
});

it("a sealed object isn't handed on", async () => {
  const scene = await open(throughState["a field"] as Body);
  Object.seal(scene.shared.profile);
  await scene.call("room:1", "play", "ada's");

  await expectRefusal(scene, "sit");
});

it("migrate doesn't hand one room's data to the next", async () => {
  const shared = createShared();
  const game = (options = {}) =>
    channel()
      .state((topic): Loose => ({ topic }), options)
      .join(() => {})
      .action("look", () => {});
  const migrate = ({ topic }: Loose) => {
    const player: Loose = { ...shared };
    player.hand.push(topic);
    return { player };
  };

  const earlier = await cluster().start(game());
  for (const topic of ["room:1", "room:2"]) await settled(earlier.endpoint.room(topic).call("look"));
  await settled(earlier.endpoint.stop());
  const { endpoint } = await cluster().start(game({ version: 2, migrate }));

  await settled(endpoint.room("room:1").state());
  await expect(settled(endpoint.room("room:2").state())).rejects.toThrow("a shared object");
});

it("an action can't catch the refusal", async () => {
  const scene = await open((...given) => {
    try {
      return throughState["a pop"]?.(...given);
    } catch {
      return error({ reason: "bad move" });
    }
  });
  await scene.call("room:1", "play", "ada's");

  await expectRefusal(scene, "play");
});

it.each<[string, unknown]>([
  [
    "a getter",
    {
      get cells() {
        return [0];
      },
    },
  ],
  ["a match", { parts: "1.2".match(/(\d)\.(\d)/) }],
  ["holes", Array(3)],
  ["NaN", { best: Number.NaN }],
])("an unchanged constant with %s isn't refused", async (_name, constant) => {
  const { call } = await open((room) => {
    room.state.value = constant;
    room.state.value = 1;
  });

  for (const topic of ["room:1", "room:2"])
    expect(await call(topic, "play", "a")).toMatchObject({ status: "ok" });
});

it("a search that uses a small state very often starts over on a plain copy, even if it catches errors", async () => {
  const { call, stateOf } = await open((room) => {
    room.state.list.push(0);
    try {
      for (let step = 0; step < 100_000; step++) room.state.list[0]++;
    } catch {
      return error();
    }
    return { isDraft: types.isProxy(room.state) };
  });

  expect(await call("room:1", "play", "a")).toMatchObject({ status: "ok", response: { isDraft: false } });
  expect((await stateOf("room:1")).list).toEqual([100_000]);
});
