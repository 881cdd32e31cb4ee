import { vi } from "vitest";
import { z } from "zod";
import { type ChannelOptions, type Client, connect, indexedDb, type Keep } from "../../../src/client.js";
import { channel, type EndpointOptions, error, refuse, socket } from "../../../src/index.js";
import { systemClock } from "../../../src/system/clock.js";
import { turn } from "../../../src/testing/connection.js";
import { jsonVerifier } from "../../support/auth/json-tokens.js";
import { Profile } from "../../support/browser/fake-profile.js";
import { Prng } from "../../support/prng.js";
import { type RoomCluster, type RoomNode, settled } from "../../support/rooms/room-cluster.js";
import { Network } from "../pages/network.js";

export interface Board {
  readonly items: readonly number[];
}

export interface AppOptions {
  readonly version?: number;
  readonly oldestPageVersion?: number;
  readonly hasIdentity?: boolean;
  readonly limits?: object;
}

type Assigns = { user: string; org: string };

const item = z.object({ id: z.number(), text: z.string().optional() });

/** A cookie is `<user> <organization>`. `add` refuses negative ids. */
function createApp(world: World, { version = 1, oldestPageVersion, hasIdentity = true }: AppOptions) {
  const board = channel<object, Assigns>()
    .state((): { items: number[]; by: Record<number, string> } => ({ items: [], by: {} }), {
      version,
      oldestPageVersion,
      migrate: (stored: { items: number[]; by: Record<number, string> }) => stored,
    })
    .join(() => (world.refusesJoins ? error({ reason: "not invited" }) : undefined))
    .action("add", item, (room, { id, text }, { user, org }) => {
      if (id < 0) return error({ reason: "negative" });

      room.state.items.push(id);
      room.state.by[id] = `${user} ${org}`;
      return text === undefined ? undefined : { echo: text };
    })
    .action("finish", (room) => room.end())
    .on("handle", item, (_ch, { id }) => void world.handled.push(id));

  const users = {
    connect({ info }: { info: { session?: unknown } }) {
      const [user, org = ""] = String(info.session ?? "").split(" ");
      return user ? { user, org } : refuse();
    },
    user: ({ assigns }: { assigns: Assigns }) => assigns.user,
  };
  const identity = ({ assigns }: { assigns: Assigns }) => assigns.org;

  if (world.usesTokens) {
    return socket({
      auth: { verifier: jsonVerifier },
      connect: ({ token }) => ({ user: token.subject ?? "", org: String(token.claims.org) }),
      ...(hasIdentity && { identity }),
    }).channel("room:*", board);
  }
  return (hasIdentity ? socket({ ...users, identity }) : socket(users)).channel("room:*", board);
}

export type App = ReturnType<typeof createApp>;

export interface Refusal {
  readonly id: number;
  readonly reason: string | undefined;
  readonly mayHaveRun: boolean;
}

/** One page of the world's browser. */
export class Tab {
  readonly network: Network;
  readonly refusals: Refusal[] = [];
  readonly errors: string[] = [];
  /** By the id of an item: `ok`, or the reason. */
  readonly outcomes = new Map<number, unknown>();
  client!: Client<App>;
  keep!: Keep;
  user: string | null;
  isClosed = false;
  readonly #close: () => void;

  constructor(world: World, statesUser: boolean) {
    this.network = new Network(world.cluster, world.noise);
    this.network.cookie = () => world.cookie;
    this.network.drop(world.offlineUntilMs - systemClock.now());
    this.user = world.cookie?.split(" ")[0] ?? null;

    this.#close = world.profile.openTab(() => {
      const user = statesUser && { user: () => this.user };
      const token = world.usesTokens && { token: () => world.token };
      this.client = connect<App>("ws://board/socket", {
        transport: this.network.transport,
        ...user,
        ...token,
      });
      this.keep = indexedDb({ onError: ({ message }) => this.isClosed || this.errors.push(message) });
    });
  }

  /** The options of a channel that keeps its changes. */
  get kept() {
    return {
      keep: this.keep,
      optimistic: {
        add: (state: Board, { id }: { id: number }) => ({ ...state, items: [...state.items, id] }),
      },
      onRefused: ({ payload, error }: Parameters<NonNullable<ChannelOptions<Untyped>["onRefused"]>>[0]) => {
        if (!this.isClosed)
          this.refusals.push({ id: Object(payload).id, reason: error.reason, mayHaveRun: error.mayHaveRun });
      },
    };
  }

  /** Opens a board, without waiting for the join. */
  open(options: object = this.kept, topic: `room:${string}` = "room:1", params?: object) {
    const board = this.client.channel(topic, options);
    board.join(params as never).catch(() => {});

    const add = (id: number, given: object = {}, text?: string) => {
      const pushed = board.push("add", { id, text }, given);
      const note = (outcome: unknown) => this.isClosed || this.outcomes.set(id, outcome);
      pushed.then(
        () => note("ok"),
        (failure) => note(failure.reason ?? failure.status ?? failure.name),
      );
      return pushed;
    };
    return { board, add, shown: () => board.state?.items };
  }

  /** Nothing more leaves the tab. */
  close(): void {
    this.isClosed = true;
    this.#close();
    this.network.drop(Number.POSITIVE_INFINITY);
    this.client.disconnect();
  }
}

type Untyped = { pushes: Record<string, never> };

/** Nodes with one store, and one browser, in the fake time of `useRoomCluster`. */
export class World {
  readonly cluster: RoomCluster;
  readonly noise: Prng;
  readonly profile = new Profile();
  readonly handled: number[] = [];
  cookie: string | undefined = "ada acme";
  /** Whether a token says what the cookie does. Set it before the first node starts. */
  usesTokens = false;
  refusesJoins = false;
  offlineUntilMs = 0;
  #tabs: Tab[] = [];

  constructor(cluster: RoomCluster, seed = 1) {
    this.cluster = cluster;
    this.noise = new Prng(seed, "noise");
    vi.spyOn(Math, "random").mockImplementation(() => this.noise.fraction());
  }

  get token(): string {
    const [sub, org] = this.cookie?.split(" ") ?? [];
    return sub ? JSON.stringify({ sub, org }) : "";
  }

  get tabs(): Tab[] {
    this.#tabs = this.#tabs.filter(({ isClosed }) => !isClosed);
    return [...this.#tabs];
  }

  startNode(app: AppOptions = {}, more: Partial<EndpointOptions> = {}): Promise<RoomNode> {
    const sockets: EndpointOptions["sockets"] = {
      "/socket": { socket: createApp(this, app), limits: app.limits ?? {}, session: ({ cookie }) => cookie },
    };
    return this.cluster.start(channel().join(), { sockets, secretKeyBase: "k".repeat(64), ...more });
  }

  /** Lets fake time pass. IndexedDB takes none. */
  async pass(durationMs: number): Promise<void> {
    let isOver = false;
    systemClock.after(durationMs, () => {
      isOver = true;
    });

    await this.#whenWritten();
    while (!isOver) {
      vi.advanceTimersToNextTimer();
      await this.#whenWritten();
    }
  }

  /** The same for minutes, in leaps that let no request time out. */
  async leap(durationMs: number): Promise<void> {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= 2_000) {
      await this.#whenWritten();
      vi.advanceTimersByTime(1_990);
      await this.pass(10);
    }
  }

  async #whenWritten(): Promise<void> {
    // A reply takes two turns to leave its session.
    await turn();
    do await turn();
    while (this.profile.isBusy);
  }

  async stopNode(node: RoomNode): Promise<void> {
    await this.#whenWritten();
    await settled(node.endpoint.stop(), 60_000);
    for (const { network } of this.tabs) network.dropDeadNodes();
  }

  /** Replaces all nodes with one. */
  async restart(app?: AppOptions, afterMs = 0): Promise<RoomNode> {
    for (const node of this.cluster.live) await this.stopNode(node);
    vi.setSystemTime(systemClock.now() + afterMs);
    return this.startNode(app);
  }

  /** Changes a stored record while no node runs, and empties its log. */
  async changeRecord(change: (record: Record<string, unknown>) => object, app?: AppOptions, room = "room:1") {
    for (const node of this.cluster.live) await this.stopNode(node);

    const store = await this.cluster.open();
    const record = JSON.parse((await store.read(room)).record ?? "");
    const { tag, version } = record;
    const text = JSON.stringify(change(record));
    await store.write({
      room,
      expectedTag: tag,
      tag,
      version,
      record: text,
      entry: "{}",
      dueAtMs: undefined,
    });
    await store.eraseLog?.(room, Number.MAX_SAFE_INTEGER);
    await this.startNode(app);
  }

  openTab(statesUser = true): Tab {
    const tab = new Tab(this, statesUser);
    this.#tabs.push(tab);
    return tab;
  }

  /** `replies`, `everything`: the open connections lose these from now on, and nobody is told. */
  goOffline(loses?: "replies" | "everything", forMs = Number.POSITIVE_INFINITY): void {
    this.offlineUntilMs = systemClock.now() + forMs;

    for (const { network } of this.tabs) {
      if (loses === undefined) network.drop(forMs);
      else network.silence(loses, forMs);
    }
  }

  /** Resolves when the clients have had the time to reconnect. */
  async goOnline(): Promise<void> {
    this.goOffline(undefined, 0);
    await this.pass(13_000);
  }

  /** Long enough for a room's log to drop its replies. */
  async waitLong(): Promise<void> {
    await this.pass(1_000);
    await this.leap(220_000);
  }

  async stored(topic = "room:1"): Promise<{ items: number[]; by: Record<number, string> }> {
    const [node] = this.cluster.live;
    return Object(await settled(Promise.resolve(node?.endpoint.room(topic).state())));
  }

  close(): void {
    for (const tab of this.tabs) tab.close();
  }
}
