import { lasting } from "../../support/lasting.js";
import { Prng } from "../../support/prng.js";
import { until } from "../../support/wait.js";
import { phoenixUser } from "../clients/phoenix.js";
import { simurghUser } from "../clients/simurgh.js";
import type { Room, RoomListener } from "../clients/user.js";
import { canary, rollback, upgrade } from "../faults/migration.js";
import { type ClientModule, loadClient } from "../releases.js";
import type { Judgement, Scene, Traffic, Workload } from "../scene.js";
import { type Call, judgeMigration } from "./migration-judge.js";

/** Clients come and go, so that a new node soon has its share of them. */
const arrivalPeriodMs = 250;
const pushesPerVisit = 8;
const pushPeriodMs = 500;

/** Most visitors share these rooms. The others each begin a room. */
const sharedRooms = 12;

/** Only replies are judged. */
const noListener: RoomListener = { events: [], onEvent() {}, onJoin() {} };

/** Clients add to the rooms of `node/parts/list.ts`, while deploys change the version of their state. */
export const migration: Workload = {
  name: "migration",
  setups: [],
  needsStore: true,
  faults: [canary, upgrade, rollback],
  parts: { list: {} },

  async start(scene) {
    return new Visitors(scene, await loadClient(scene.plan.clientRelease));
  },
};

class Visitors implements Traffic {
  readonly #scene: Scene;
  readonly #library: ClientModule;
  readonly #random: Prng;
  readonly #arrivals: NodeJS.Timeout;
  readonly #topics = new Set<string>();
  readonly #calls: Call[] = [];
  #lastId = 0;
  #mayBeMigrated = false;

  constructor(scene: Scene, library: ClientModule) {
    this.#scene = scene;
    this.#library = library;
    this.#random = new Prng(scene.plan.seed, "visits");

    this.#arrivals = setInterval(() => void this.#visit(), arrivalPeriodMs);
    scene.atEnd(() => clearInterval(this.#arrivals));
  }

  /** Calls each room once. phoenix.js does not repeat a push, so it shows the first reply. */
  async afterFault(): Promise<void> {
    const { balancer, cluster, journal, atEnd } = this.#scene;
    const auditor = phoenixUser(balancer.url, "websocket");
    atEnd(() => auditor.disconnect());

    const desk = auditor.join("desk", undefined, noListener);
    await until(() => desk.isJoined, "the auditor has joined");
    journal.note(`call all ${this.#topics.size} rooms`);

    for (const topic of [...this.#topics]) {
      const call = await this.#add(desk, topic, cluster.stateVersion);
      this.#calls.push(call);

      // The run has failed, and each further room could cost a timeout.
      if (judgeMigration([call]).length > 0) break;
    }
    auditor.disconnect();
  }

  async finish(): Promise<Judgement> {
    clearInterval(this.#arrivals);

    const calls = [...this.#calls];
    const counted = calls.filter(({ result }) => result.status === "ok").length;
    const summary = `${this.#topics.size} rooms, ${counted} pushes, ${calls.length - counted} refused`;
    return { violations: judgeMigration(calls), summary, evidence: calls };
  }

  async #visit(): Promise<void> {
    const { plan, balancer } = this.#scene;
    const random = this.#random;
    const name = random.chance(0.7) ? `shared${random.between(1, sharedRooms)}` : `own${this.#topics.size}`;
    const topic = `list:${plan.seed}${name}`;
    this.#topics.add(topic);

    const user = random.chance(0.5)
      ? simurghUser(this.#library, balancer.url, "websocket")
      : phoenixUser(balancer.url, "websocket");
    const room = user.join(topic, undefined, noListener);
    let hasLeft = false;

    const push = async () => {
      const call = await this.#add(room, topic, undefined);
      // The visitor's own disconnect fails the pushes that still wait.
      if (!hasLeft) this.#calls.push(call);
    };

    for (let turn = 0; turn < pushesPerVisit; turn++) {
      if (room.isJoined) void push();
      await lasting(pushPeriodMs);
    }
    hasLeft = true;
    user.disconnect();
  }

  async #add(room: Room, topic: string, auditedVersion: number | undefined): Promise<Call> {
    const id = `p${++this.#lastId}`;
    const sentAtMs = Date.now();
    const result = await room.push("add", { topic, id });

    const { nodes, stateVersion } = this.#scene.cluster;
    const isUpgraded = stateVersion === 2 && nodes.every((node) => node.stateVersion === 2);
    this.#mayBeMigrated ||= isUpgraded;

    return {
      id,
      topic,
      sentAtMs,
      answeredAtMs: Date.now(),
      result,
      mayBeMigrated: this.#mayBeMigrated,
      auditedVersion,
    };
  }
}
