/** The rooms of the workloads. In each, `count` is the number of accepted actions. */

import type * as simurgh from "simurgh";
import { type Card, cardsOf, keyOf, numberAt, streamWords } from "./model.js";

/** Builds the application with one version of Simurgh. */
export function createApp({ channel, socket }: typeof simurgh) {
  const counter = channel()
    .state(() => ({ count: 0 }))
    .join(() => {})
    .action("act", (room) => ({ count: ++room.state.count }));

  const list = channel()
    .state((topic) => ({ count: 0, cards: cardsOf(topic) }))
    .join(() => {})
    .action("act", (room, payload) => {
      move(room.state.cards[numberAt(payload, "id")], numberAt(payload, "x"));
      return { count: ++room.state.count };
    });

  const object = channel()
    .state((topic) => ({
      count: 0,
      cards: Object.fromEntries(cardsOf(topic).map((card) => [keyOf(card.id), card])),
    }))
    .join(() => {})
    .action("act", (room, payload) => {
      move(room.state.cards[keyOf(numberAt(payload, "id"))], numberAt(payload, "x"));
      return { count: ++room.state.count };
    });

  const viewed = object.view(({ cards }) => ({ cards }));

  // 20,000 of these fit into the default limit for a state.
  const points = channel()
    .state((topic) => ({
      count: 0,
      cards: Object.fromEntries(cardsOf(topic).map(({ id, x, y, color }) => [keyOf(id), { x, y, color }])),
    }))
    .join(() => {})
    .action("act", (room, payload) => {
      move(room.state.cards[keyOf(numberAt(payload, "id"))], numberAt(payload, "x"));
      return { count: ++room.state.count };
    });

  const text = channel<{ streamed: Record<string, never> }>()
    .state(() => ({ count: 0, words: 0, text: "" }))
    .join(() => {})
    .action("stream", (room, payload) => {
      room.state.words = numberAt(payload, "words");
      room.start("stream");
    })
    .task("stream", async (task) => {
      let lastUpdate: Promise<unknown> | undefined;

      await streamWords(task.state.words, (word, isLast) => {
        lastUpdate = task.update((room) => {
          room.state.text += word;
          room.state.count++;
          if (isLast) room.broadcast("streamed", {});
        });
      });
      await lastUpdate;
    });

  return socket()
    .channel("counter:*", counter)
    .channel("list:*", list)
    .channel("object:*", object)
    .channel("viewed:*", viewed)
    .channel("points:*", points)
    .channel("text:*", text);
}

function move(card: Pick<Card, "x"> | undefined, x: number): void {
  if (card === undefined) throw new RangeError("there is no such card");
  card.x = x;
}
