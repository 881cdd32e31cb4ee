/** Libraries must take every form of a state for the plain data that it stands for. */

import { types } from "node:util";
import _ from "lodash";
import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import { libraries } from "../fixtures/large-objects/readers.mjs";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

type Cards = Record<string, { x: number; tags?: string[] }>;

const cardsOf = (count: number): Cards =>
  Object.fromEntries(Array.from({ length: count }, (_item, x) => [`c${x}`, { x, tags: ["new"] }]));

/** As text, because the order of keys counts. */
const expectedOf = (count: number) =>
  _.mapValues(libraries, (use) => JSON.stringify(use({ ...cardsOf(count), c0: { x: 7 } })));

describe.each([
  { form: "a copy", count: 5, padding: 0, isDraft: false },
  { form: "a draft", count: 5, padding: 1_001, isDraft: true },
  { form: "a draft of 600 cards", count: 600, padding: 0, isDraft: true },
  { form: "a copy of 600 cards", count: 600, padding: 0, isDraft: false },
])("libraries compute the same with $form as with plain objects", ({ count, padding, isDraft }) => {
  const board = () =>
    channel()
      .state(() => ({ cards: cardsOf(count), padding: Array(padding).fill(0), result: null as unknown }))
      .join(() => {})
      .action("touch", ({ state }) => {
        state.cards.c0 = { x: 7 };
      });

  it.each(["its own commit", "the commit of an earlier action"])("in %s", async (commit) => {
    // One action for each library, because a callback that has read much gets copies from then on.
    let room = board();
    for (const [name, use] of Object.entries(libraries)) {
      room = room.action(name, ({ state }, payload) => {
        if (Object(payload).isWarmUp)
          return void Array.from({ length: count > 5 ? 2 : 10 }, () => JSON.stringify(state));

        state.result = use(state.cards);
        return { isDraft: types.isProxy(state) };
      }) as typeof room;
    }
    const { endpoint } = await cluster().start(room);
    const results: Record<string, string> = {};

    for (const [index, name] of Object.keys(libraries).entries()) {
      const handle = endpoint.room(`room:${index}`);
      if (!isDraft) await settled(handle.call(name, { isWarmUp: true }));

      const touched = handle.call("touch");
      if (commit === "its own commit") await settled(touched);

      expect((await settled(handle.call(name))).response, name).toEqual({ isDraft });
      results[name] = JSON.stringify(Object(await settled(handle.state())).result);
    }

    expect(_.pickBy(expectedOf(count), (text, name) => text !== results[name])).toEqual({});
  });
});

it.each([5, 600])("libraries compute the same with the %i cards of a view or a task", async (count) => {
  const useAll = (cards: Cards) => _.mapValues(libraries, (use) => JSON.stringify(use(cards)));
  const seen: Record<string, unknown> = {};

  const room = channel()
    .state(() => ({ cards: cardsOf(count) }))
    .join(() => {})
    .view(({ cards }) => {
      if (cards.c0?.x === 7) seen.view = useAll(cards as Cards);
      return {};
    })
    .action("touch", (room) => {
      room.state.cards.c0 = { x: 7 };
      room.start("use");
    })
    .task("use", async (task) => {
      seen.task = useAll(task.state.cards);
    });
  await (await (await cluster().start(room)).join("room:1")).ask("touch");
  await pass(100);

  expect(seen).toEqual({ view: expectedOf(count), task: expectedOf(count) });
});
