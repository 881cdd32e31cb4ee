import { Prng } from "../../support/prng.js";
import type { Workload } from "../scene.js";
import { Audience, type Seat } from "./audience.js";
import type { Sent } from "./message-judge.js";

const pushPeriodMs = 15;

/** A user stops typing when nothing happens. */
const waitingPushesMax = 12;

const outcomes = { ok: "acknowledged", unanswered: "unknown", error: "refused" } as const;

/** Clients push events with and without history, which the server broadcasts. */
export const chat: Workload = {
  name: "chat",
  setups: [],
  parts: { chat: {} },

  async start(scene) {
    const audience = await Audience.gather(scene);
    const random = new Prng(scene.plan.seed, "pushes");
    const waitingPushes = new Map<Seat, number>();

    function countWaiting(seat: Seat, change: number): void {
      waitingPushes.set(seat, (waitingPushes.get(seat) ?? 0) + change);
    }

    async function push(seat: Seat, event: "kept" | "plain"): Promise<Sent> {
      const { client, topic } = seat.view;
      const number = audience.sent.length;
      const message: Sent = {
        id: `${client}/${event}/${number}`,
        topic,
        promise: event === "kept" ? "kept" : "at most once",
        sender: client,
        number,
        isRepeated: event === "kept" && seat.user.repeatsPushes,
        sentAtMs: Date.now(),
        outcome: "unknown",
      };
      audience.sent.push(message);

      countWaiting(seat, 1);
      const result = await seat.room.push(event, { id: message.id });
      countWaiting(seat, -1);

      message.outcome = outcomes[result.status];
      if (result.status === "error") message.refusal = result.reason;
      return message;
    }

    async function sendPair(topic: string): Promise<Sent[] | undefined> {
      const seat = random.pick(
        audience.seats.filter(({ view, room }) => view.topic === topic && room.isJoined),
      );
      if (seat === undefined) return undefined;

      const pair = await Promise.all([push(seat, "kept"), push(seat, "plain")]);
      return pair.every(({ outcome }) => outcome === "acknowledged") ? pair : undefined;
    }

    /** A random user pushes to its topics, each with this probability. */
    function pushSome(probability: number): void {
      const user = random.pick(audience.seats)?.user;

      for (const seat of audience.seats) {
        const isWaiting = (waitingPushes.get(seat) ?? 0) >= waitingPushesMax;
        if (seat.user !== user || isWaiting || !random.chance(probability)) continue;
        void push(seat, random.chance(0.85) ? "kept" : "plain");
      }
    }

    // On a busy machine the timer is late. The missed periods are made up for, so that the run has as many messages.
    let pushedUntilMs = Date.now();
    const timer = setInterval(() => {
      const nowMs = Date.now();
      for (; pushedUntilMs < nowMs; pushedUntilMs += pushPeriodMs) {
        if (scene.journal.isCriticalAt(pushedUntilMs)) pushSome(0.7);
        else if (random.chance(0.1)) pushSome(0.4);
      }
    }, pushPeriodMs);
    scene.atEnd(() => clearInterval(timer));

    return {
      finish() {
        clearInterval(timer);
        return audience.judge(sendPair);
      },
    };
  },
};
