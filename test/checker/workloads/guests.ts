import { lasting } from "../../support/lasting.js";
import { Prng } from "../../support/prng.js";
import { until } from "../../support/wait.js";
import { phoenixUser } from "../clients/phoenix.js";
import { simurghUser } from "../clients/simurgh.js";
import { catchUpMs, type Transport, type User } from "../clients/user.js";
import { CLUB_TOPIC, LEAVE_AFTER_MS } from "../node/club-events.js";
import type { NodeProcess } from "../node-process.js";
import type { ClientModule } from "../releases.js";
import type { Scene } from "../scene.js";
import { Tab } from "./tab.js";

const arrivalPauseMs = 600;

async function untilJoined(tabs: readonly Tab[]): Promise<void> {
  await until(
    () => tabs.every(({ guestbook }) => guestbook !== undefined),
    "all clients have joined",
    catchUpMs,
  );
}

/** The users of the club and the booths, and their habits. */
export class Guests {
  readonly tabs: Tab[] = [];
  /** Stays in the club, and removes others. */
  readonly host: Tab;

  readonly #scene: Scene;
  readonly #library: ClientModule;
  readonly #random: Prng;
  readonly #boundNodes = new Set<NodeProcess>();
  #lastNumber = 0;
  #isStopped = false;

  constructor(scene: Scene, library: ClientModule) {
    this.#scene = scene;
    this.#library = library;
    this.#random = new Prng(scene.plan.seed, "guests");
    this.host = this.#open("host", CLUB_TOPIC, this.#connect("host", { isPhoenix: false }));
  }

  /** Resolves when those who stay have joined. The others come and go from then on. */
  async start(): Promise<void> {
    // No node notices at once that a long-poll client has gone, so these stay.
    for (const [user, isPhoenix] of [
      ["poll", false],
      ["phoenix-poll", true],
    ] as const) {
      this.#open(user, CLUB_TOPIC, this.#connect(user, { isPhoenix, transport: "longpoll" }));
    }
    this.#openSeveral("stayer");
    await untilJoined(this.tabs);

    const around = (timeMs: number) => [timeMs - 300, timeMs + 300] as const;
    void this.#comeAndGo("stayer", 0, 2_000);
    void this.#comeAndGo("reloader", 0, 0);
    void this.#comeAndGo("two-tabs", 0, LEAVE_AFTER_MS);
    void this.#comeAndGo("two-tabs", 0, LEAVE_AFTER_MS);
    void this.#comeAndGo("punctual", ...around(LEAVE_AFTER_MS - 2_000));
    void this.#comeAndGo("last-moment", ...around(LEAVE_AFTER_MS));
    void this.#comeAndGo("late", ...around(LEAVE_AFTER_MS + 4_000));
    void this.#comeAndGo("banned", 0, 2 * LEAVE_AFTER_MS);
    void this.#keepArriving();
  }

  /** Gives each node a user in the club and one in a booth, who bypass the load balancer and never return after the node's end. */
  async bindToNodes(): Promise<void> {
    const newNodes = this.#scene.cluster.nodes.filter((node) => !this.#boundNodes.has(node));
    for (const node of newNodes) this.#boundNodes.add(node);

    await untilJoined(newNodes.flatMap((node) => [this.#bind(node, "club"), this.#bind(node, "booth")]));
  }

  /** No tab opens from now on. The booths are left, so that each must report. */
  stop(): void {
    this.#isStopped = true;
    for (const tab of this.tabs) if (tab.visit.topic !== CLUB_TOPIC) tab.close();
  }

  #bind(node: NodeProcess, place: "club" | "booth"): Tab {
    const user = this.#newUser(`${place}-at-${node.name}`);
    const url = `ws://127.0.0.1:${node.ports?.clients}/socket`;
    const tab = this.#open(
      user,
      place === "club" ? CLUB_TOPIC : `booth:${user}`,
      this.#connect(user, { url }),
    );

    async function closeWithNode(): Promise<void> {
      while (tab.isOpen && (node.state === "running" || tab.room.isJoined)) await lasting(20);
      tab.close();
    }
    void closeWithNode();
    return tab;
  }

  async #comeAndGo(user: string, awayMsMin: number, awayMsMax: number): Promise<void> {
    while (!this.#isStopped) {
      await this.#closeSoon(this.#open(user));
      await lasting(this.#random.between(awayMsMin, awayMsMax));
    }
  }

  async #keepArriving(): Promise<void> {
    const habits = [() => this.#getRemoved(), () => this.#visitBooth(), () => this.#visitClub()];

    for (let turn = 0; !this.#isStopped; turn++) {
      void habits[turn % habits.length]?.();
      await lasting(arrivalPauseMs);
    }
  }

  async #visitClub(): Promise<void> {
    await Promise.all(this.#openSeveral(this.#newUser("visitor")).map((tab) => this.#closeSoon(tab)));
  }

  #visitBooth(): Promise<void> {
    const user = this.#newUser("booth");
    return this.#closeSoon(this.#open(user, `booth:${user}`));
  }

  async #getRemoved(): Promise<void> {
    const user = this.#newUser("removed");
    const tabs = this.#openSeveral(user);

    await lasting(this.#random.between(0, 1_500));
    await this.host.room.push("remove", { user });
    // A tab that was offline enters again.
    await Promise.all(tabs.map((tab) => this.#closeSoon(tab)));
  }

  /** Some tabs close while they join. */
  async #closeSoon(tab: Tab): Promise<void> {
    await lasting(this.#random.between(0, this.#random.chance(0.2) ? 40 : 3_000));
    tab.close();
  }

  #newUser(habit: string): string {
    this.#lastNumber++;
    return `${habit}-${this.#lastNumber}`;
  }

  #openSeveral(user: string): Tab[] {
    return [false, true].map((isPhoenix) => this.#open(user, CLUB_TOPIC, this.#connect(user, { isPhoenix })));
  }

  #open(user: string, topic = CLUB_TOPIC, client = this.#connect(user)): Tab {
    const tab = new Tab(user, topic, client);
    this.tabs.push(tab);
    return tab;
  }

  #connect(user: string, choices: { isPhoenix?: boolean; transport?: Transport; url?: string } = {}): User {
    const {
      isPhoenix = this.#random.chance(0.5),
      transport = "websocket",
      url = this.#scene.balancer.url,
    } = choices;
    return isPhoenix
      ? phoenixUser(url, transport, { user })
      : simurghUser(this.#library, url, transport, { user });
  }
}
