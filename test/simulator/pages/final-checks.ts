/** What must be true once everything has settled. */

import { isDeepStrictEqual } from "node:util";
import type { View } from "./app.js";
import type { Page } from "./page.js";

export interface ServerData {
  readonly runs: ReadonlyMap<number, readonly string[]>;
  readonly rooms: ReadonlyMap<string, Omit<View, "for">>;
  /** The history of each chat. */
  readonly chats: ReadonlyMap<string, readonly number[]>;
}

export function checkPushes({ pushes, model, name }: Page, { runs, rooms, chats }: ServerData): void {
  for (const { id, event, component, authors, outcome, mayRunTwice } of pushes) {
    const { topic } = component;
    const ranAs = runs.get(id) ?? [];
    model.require(outcome !== "pending", `push ${id} never settles`);
    model.require(
      ranAs.every((who) => authors.includes(who)),
      `push ${id} of ${authors} has run as ${ranAs}`,
    );

    if (event === "set") {
      const stored = rooms.get(topic)?.slots[name] ?? 0;
      model.require(outcome !== "ok" || stored >= id, `push ${id} is overwritten by ${stored}`);
      continue;
    }

    const stored = rooms.get(topic)?.items ?? chats.get(topic) ?? [];
    const times = event === "order" ? ranAs.length : stored.filter((one) => one === id).length;
    const mayRepeat = event === "order" && topic.startsWith("room") && mayRunTwice;
    model.require(times <= 1 || mayRepeat, `push ${id} to ${topic} has run ${times} times`);
    model.require(times > 0 || outcome !== "ok", `push ${id} to ${topic} is confirmed, but has no effect`);
  }
}

export function checkValues(page: Page, pages: readonly Page[], { rooms, chats }: ServerData): void {
  function requireEqual(what: string, shown: unknown, expected: unknown): void {
    page.model.require(
      isDeepStrictEqual(shown, expected),
      `${what} is ${JSON.stringify(shown)}, not ${JSON.stringify(expected)}`,
    );
  }

  for (const { topic, get, notes } of page.components) {
    requireEqual(`the join of ${topic}`, [get().status, get().reply], ["joined", { for: page.who }]);
    if (rooms.has(topic)) requireEqual(topic, get().state, { ...rooms.get(topic), for: page.who });
    if (notes) requireEqual(`isLoading of ${topic}`, Object(notes()).isLoading, undefined);
    if (notes && chats.has(topic))
      requireEqual(
        topic,
        notes().map(({ id }) => id),
        chats.get(topic),
      );
  }
  requireEqual("staff", page.staff.get().status, page.account.isStaff ? "joined" : "closed");

  for (const other of pages.filter((one) => one !== page && one.cursor !== undefined)) {
    const shown = page.cursors.filter(({ who }) => who.startsWith(other.name));
    requireEqual(
      `the cursor of ${other.name}`,
      shown.map(({ id, who }) => [id, who]),
      [[other.cursor, other.who]],
    );
  }

  const typed = page.provider.doc.getArray("typed").toArray();
  requireEqual("the document", typed.sort(), pages.flatMap((one) => one.typed).sort());
}
