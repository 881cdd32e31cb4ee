import { channel, error, type Room, type Task } from "simurgh";
import { z } from "zod";
import { lasting } from "../../../support/lasting.js";
import { type Cards, firstCards, markCard } from "../ledger-cards.js";
import { type Change, type ChangeCause, TASK_STEPS } from "../ledger-events.js";
import { excerptOf, firstPages, turnPages } from "../ledger-pages.js";
import type { NodePart } from "../messages.js";

const TASK_STEP_MS = 400;
const LONG_TASK_STEP_MS = 1_200;

interface Ledger {
  /** The cause of each change, in order. */
  readonly causes: ChangeCause[];
  readonly pages: string[];
  readonly cards: Cards;
}

interface Events {
  changed: Change;
  noted: Change;
}

const push = z.object({ id: z.string() });

/** Numbers a change, and tells the clients. */
function record(room: Pick<Room<Ledger, Events>, "state" | "broadcast" | "now">, cause: ChangeCause): Change {
  const change = { count: room.state.causes.push(cause), cause, nowMs: room.now };
  turnPages(room.state.pages, change.count, cause);
  markCard(room.state.cards, change.count, cause);
  room.broadcast("changed", change);
  return change;
}

/** It ignores its signal, so that only the room can keep an outdated attempt from committing. */
async function work({ key, attempt, update }: Task<Ledger, Events>, stepMs: number): Promise<void> {
  for (let step = 1; step <= TASK_STEPS; step++) {
    await lasting(stepMs);
    await update((room) => void record(room, ["task", key, attempt, step]));
  }
}

/** Rooms that list all their changes. Clients see only their number and an excerpt of the pages, until they ask for the list. */
export default function ledgerPart(): NodePart {
  const ledger = channel<Events>()
    .history("noted")
    .state((topic): Ledger => ({ causes: [], pages: firstPages(topic), cards: firstCards(topic) }))
    .join(() => {})
    .view(({ causes, pages }) => ({ count: causes.length, excerpt: excerptOf(pages) }))
    .action("add", push, (room, { id }) => record(room, ["push", id]))
    .on("relay", push, (ch, payload) => ch.call("add", payload))
    .action("refuse", push, (room, { id }) => {
      record(room, ["push", id]);
      return error({ reason: "as asked" });
    })
    .action("note", push, (room, { id }) => {
      const change = record(room, ["push", id]);
      room.broadcast("noted", change);
      return change;
    })
    .action("schedule", push.extend({ delayMs: z.number() }), (room, { id, delayMs }) => {
      room.after(delayMs, "ring", id);
      return record(room, ["push", id]);
    })
    .timer("ring", (room, id) => void record(room, ["timer", id]))
    .action("start", push.extend({ isLong: z.boolean() }), (room, { id, isLong }) => {
      room.start(isLong ? "long work" : "work", id);
      return record(room, ["push", id]);
    })
    .task("work", (task) => work(task, TASK_STEP_MS))
    .task("long work", (task) => work(task, LONG_TASK_STEP_MS))
    .action("audit", ({ state: { causes, pages, cards } }) => ({ causes, pages, cards }));

  return { channels: { "ledger:*": ledger } };
}
