import { lasting } from "../../support/lasting.js";
import { Prng } from "../../support/prng.js";
import { until } from "../../support/wait.js";
import { phoenixUser } from "../clients/phoenix.js";
import { simurghUser } from "../clients/simurgh.js";
import { catchUpMs, type Room, type User } from "../clients/user.js";
import type { Change } from "../node/ledger-events.js";
import { digestOf } from "../node/ledger-pages.js";
import { loadClient } from "../releases.js";
import type { Judgement, Scene, Workload } from "../scene.js";
import {
  type Action,
  type Audit,
  judgeCards,
  judgeExcerpts,
  judgePages,
  judgeRooms,
  type Push,
  type RoomEvidence,
  type RoomView,
} from "./room-judge.js";
import { judgeSlowPeriod } from "./slow-store-judge.js";

const pushPeriodMs = 40;

/** A user stops clicking when nothing happens. */
const waitingPushesMax = 4;

/** An action that is listed more often is chosen more often. */
const actions: readonly Action[] = ["add", "add", "relay", "note", "note", "schedule", "start", "refuse"];

/** Violations that more time cannot mend, such as a doubled push, are not among these. */
const mayStillHappen = ["timer never fired", "task never done", "never back", "silent gap", "unanswered"];

/** One client in one room. */
interface Seat {
  readonly user: User;
  readonly room: Room;
  readonly view: RoomView;
  waitingPushes: number;
}

/** The names decide which nodes own the rooms. */
export function ledgerTopics(seed: number): string[] {
  return [..."abc"].map((letter) => `ledger:${seed}${letter}`);
}

/** Clients change the rooms of `node/parts/ledger.ts`, set timers and start tasks. */
export const rooms: Workload = {
  name: "rooms",
  setups: [],
  needsStore: true,
  parts: { ledger: {} },

  async start(scene) {
    const seats = await gather(scene);
    const random = new Prng(scene.plan.seed, "pushes");
    const pushes: Push[] = [];

    async function push(seat: Seat): Promise<void> {
      const { client, topic } = seat.view;
      const sent: Push = {
        id: `${client}/${pushes.length}`,
        topic,
        action: random.pick(actions) ?? "add",
        delayMs: random.between(0, 4_000),
        isRepeated: seat.user.repeatsPushes,
        sentAtMs: Date.now(),
        result: undefined,
      };
      pushes.push(sent);

      // The tasks of a busy room must outlast the change of its owner.
      const isLong = topic === scene.journal.busyTopic;

      seat.waitingPushes++;
      sent.result = await seat.room.push(sent.action, { id: sent.id, delayMs: sent.delayMs, isLong });
      seat.waitingPushes--;
    }

    function mayPush({ view, waitingPushes }: Seat): boolean {
      const { busyTopic = view.topic } = scene.journal;
      return view.topic === busyTopic && waitingPushes < waitingPushesMax;
    }

    // On a busy machine the timer is late. The missed periods are made up for, so that the run has as many pushes.
    let pushedUntilMs = Date.now();
    const timer = setInterval(() => {
      for (const nowMs = Date.now(); pushedUntilMs < nowMs; pushedUntilMs += pushPeriodMs) {
        const seat = random.pick(seats.filter(mayPush));
        const isDue =
          scene.journal.busyTopic !== undefined ||
          scene.journal.isCriticalAt(pushedUntilMs) ||
          random.chance(0.3);
        if (seat !== undefined && isDue) void push(seat);
      }
    }, pushPeriodMs);
    scene.atEnd(() => clearInterval(timer));

    return {
      finish() {
        clearInterval(timer);
        return judgeWhenSettled(scene, seats, pushes);
      },
    };
  },
};

/** Resolves when clients of each library and transport have joined. */
async function gather({ plan, balancer, atEnd }: Scene): Promise<Seat[]> {
  const library = await loadClient(plan.clientRelease);
  const topics = ledgerTopics(plan.seed);
  const { url } = balancer;

  // Only two clients are in the last room, so some nodes have no client in it.
  const shared = topics.slice(0, -1);
  const users: [name: string, User, topics: string[]][] = [
    ["ws1", simurghUser(library, url, "websocket"), topics],
    ["ws2", simurghUser(library, url, "websocket"), shared],
    ["ws3", simurghUser(library, url, "websocket"), shared],
    ["phoenix-ws", phoenixUser(url, "websocket"), topics],
    ["poll", simurghUser(library, url, "longpoll"), shared.slice(0, 1)],
    ["phoenix-poll", phoenixUser(url, "longpoll"), shared.slice(1, 2)],
  ];
  for (const [, user] of users) atEnd(() => user.disconnect());

  const seats = users.flatMap(([name, user, joined]) => joined.map((topic) => takeSeat(name, user, topic)));
  const hasState = ({ view }: Seat) => view.seen.some(({ type }) => type === "state");
  await until(() => seats.every(hasState), "all clients have joined");
  return seats;
}

function takeSeat(client: string, user: User, topic: string): Seat {
  const view: RoomView = { client, topic, seen: [] };

  const room = user.join(topic, "", {
    events: ["changed", "noted", "history", "room_gap"],
    onJoin: () => view.seen.push({ type: "joined", atMs: Date.now() }),

    onState(given) {
      const { excerpt, ...state } = Object(given);
      view.seen.push({ type: "state", state, excerptDigest: digestOf(excerpt), atMs: Date.now() });
    },

    onEvent(event, payload) {
      const atMs = Date.now();
      // The types of the payloads are those of `node/parts/ledger.ts`.
      if (event === "changed" || event === "noted")
        view.seen.push({ type: event, ...(payload as Change), atMs });
      else if (event === "room_gap") view.seen.push({ type: "gap", atMs });
      else if (Object(payload).recovered === false) view.seen.push({ type: "history lost", atMs });
    },
  });
  return { user, room, view, waitingPushes: 0 };
}

/** Asks the rooms for their changes until all timers, tasks and clients have caught up, or their time is over. */
async function judgeWhenSettled(
  scene: Scene,
  seats: readonly Seat[],
  pushes: readonly Push[],
): Promise<Judgement> {
  const deadlineMs = Date.now() + catchUpMs;
  const topics = ledgerTopics(scene.plan.seed);

  for (;;) {
    // What clients have seen before the rooms are asked must be in the answers.
    const seen = structuredClone({ pushes, views: seats.map(({ view }) => view) });
    const wasAnswered = seats.every(({ waitingPushes }) => waitingPushes === 0);

    const audits = await Promise.all(topics.map((topic) => audit(seats, topic, deadlineMs)));
    const evidence: RoomEvidence = {
      ...seen,
      ledgers: Object.fromEntries(audits.map(({ topic, causes }) => [topic, causes])),
      excuses: scene.journal.excuses,
      endedAtMs: Date.now(),
    };
    const violations = [
      ...judgeRooms(evidence),
      ...scene.journal.slowPeriods.flatMap((period) => judgeSlowPeriod(evidence, period)),
      ...audits.flatMap((one) => judgePages(one, evidence.endedAtMs)),
      ...audits.flatMap((one) => judgeCards(one, evidence.endedAtMs)),
      ...audits.flatMap((one) => judgeExcerpts(one, evidence.views)),
    ];
    const summary = summaryOf(evidence);

    const certain = violations.filter(({ kind }) => !mayStillHappen.includes(kind));
    if (certain.length > 0) return { violations: certain, summary, evidence };

    const isSettled = wasAnswered && violations.length === 0;
    if (isSettled || Date.now() > deadlineMs) return { violations, summary, evidence };

    await lasting(1_000);
  }
}

/** A room's changes, pages and cards, as a client gets them. */
async function audit(seats: readonly Seat[], topic: string, deadlineMs: number): Promise<Audit> {
  do {
    const seat = seats.find(({ view, room }) => view.topic === topic && room.isJoined);
    const result = await seat?.room.push("audit", {});
    if (result?.status === "ok") return { topic, ...Object(result.response) };

    await lasting(200);
  } while (Date.now() < deadlineMs);

  throw new Error(`${topic} answers no client`);
}

function summaryOf({ ledgers, views }: RoomEvidence): string {
  const causes = Object.values(ledgers).flat();
  const changes = (kind: string) => causes.filter((cause) => cause[0] === kind).length;
  const seen = (type: string) => views.flatMap((view) => view.seen).filter((one) => one.type === type).length;

  return [
    `${changes("push")} pushes`,
    `${changes("timer")} timers`,
    `${changes("task")} steps of tasks`,
    `${seen("joined") - views.length} rejoins`,
    `${seen("gap")} warnings`,
  ].join(", ");
}
