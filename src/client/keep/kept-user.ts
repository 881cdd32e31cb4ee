import { Handle } from "../handle.js";
import { isSameIdentity } from "../hello.js";
import { noParams } from "../join-params.js";
import type { Keep } from "../options.js";
import type { Socket } from "../socket.js";
import type { Cancel } from "../timer.js";
import type { Topic } from "../topic.js";
import { type Database, resultOf } from "./database.js";
import { KeptTopic } from "./kept-topic.js";
import { hashOfParams, type KeptIdentity, type Scope } from "./records.js";
import { onOtherTabs, type Tabs } from "./tabs.js";

/** What `indexedDb()` has made. */
export interface Storage {
  readonly keep: Keep;
  readonly database: Database;
  readonly tabs: Tabs;
  onError(error: Error): void;
}

export function eraseStates(database: Database, matches: (scope: Scope) => boolean): Promise<void> {
  return database.transact(async ({ states }) => {
    for (const scope of await resultOf(states.getAllKeys()))
      if (matches(JSON.parse(scope))) states.delete(scope);
  });
}

/** Follows who uses a client. Its topics show and send only what was kept for that user. */
export class KeptUser {
  readonly socket: Socket;
  readonly database: Database;
  readonly tabs: Tabs;
  /** False after the database has failed. */
  hasDatabase = true;
  readonly #storage: Storage;
  readonly #topics = new Map<KeptTopic, Topic>();
  /** The handles that have joined a topic only to send its actions. */
  readonly #senders = new Set<Handle>();
  readonly #errors = new Set<string>();
  readonly #stops: readonly Cancel[];
  #closed: Promise<unknown> = Promise.resolve();
  /** As the option `user` names them. Empty: a guest. */
  #name: string;
  /** The user for whom the states of all others were erased. */
  #confirmed: string | undefined;
  #discards: number;
  #isOpen = false;
  #timeMs = 0;

  constructor(socket: Socket, storage: Storage) {
    this.socket = socket;
    this.database = storage.database;
    this.tabs = storage.tabs;
    this.#storage = storage;
    this.#name = this.#expected;
    this.#discards = socket.user.discards;

    socket.user.listeners.add(() => this.#followUser());
    socket.statusListeners.add(() => this.#followStatus());
    this.#stops = [
      this.database.lossListeners.add(() => {
        for (const kept of this.#topics.keys()) kept.storeAgain();
      }),
      onOtherTabs(({ type }) => this.#followOtherTabs(type)),
    ];
    queueMicrotask(() => {
      this.#followUser();
      this.#followStatus();
    });
  }

  get #expected(): string {
    return this.socket.user.owner.expected ?? this.#named;
  }

  get #named(): string {
    return String(this.socket.options.user?.() ?? "");
  }

  /** Whether the option `user` still returns this user. The client asks it only when it connects. */
  get isNamedNow(): boolean {
    return this.#named === this.#name;
  }

  /** False from a sign-in until this object has heard of it. */
  get isCurrent(): boolean {
    return this.#expected === this.#name;
  }

  get isRefused(): boolean {
    return this.socket.error?.isRefused === true;
  }

  /** Undefined until the server has named it, and if the next page couldn't tell whose the data is. */
  get identity(): KeptIdentity | undefined {
    const { hello } = this.socket.user.owner;
    if (hello?.identity === undefined || !this.isCurrent) return undefined;

    const { identity, claims_hash, assigns_hash, user_hash, identity_lasts } = hello;
    if (claims_hash === "" || (identity_lasts && (!user_hash || this.#name !== "")))
      return {
        identity,
        ...(claims_hash !== undefined && { claims_hash }),
        ...(assigns_hash && { assigns_hash }),
      };

    this.fail(
      "the data's owner is unknown: set the socket's `user` and `identity` options, and the client's `user`",
    );
    return undefined;
  }

  scopeOf(topic: string): string {
    return JSON.stringify([this.socket.address ?? "", this.#name, topic] satisfies Scope);
  }

  attach(topic: Topic, handle: Handle): void {
    this.#followUser();

    if (topic.keeper instanceof KeptTopic) topic.keeper.attach(handle);
    else this.#open(topic, [handle]);
  }

  #open(topic: Topic, handles: readonly Handle[]): void {
    const kept = new KeptTopic(this, topic, handles);
    topic.keeper = kept;
    this.#topics.set(kept, topic);
  }

  topicLoaded({ reporter: { handles } }: KeptTopic): void {
    // The topic stays joined until its actions have settled.
    for (const handle of [...handles]) if (this.#senders.delete(handle)) handle.leave();
  }

  topicClosed(kept: KeptTopic, written: Promise<void>): void {
    this.#topics.delete(kept);
    this.#closed = Promise.all([this.#closed, written]).then(() => {});
  }

  whenClosedTopicsAreWritten(): Promise<unknown> {
    return this.#closed;
  }

  /** A time that is later than that of every action so far. */
  nextTimeMs(): number {
    this.#timeMs = Math.max(Date.now(), this.#timeMs + 0.001);
    return this.#timeMs;
  }

  sawTime(atMs: number): void {
    this.#timeMs = Math.max(this.#timeMs, atMs);
  }

  /** Tells the page of each problem once. */
  fail(problem: string, cause?: unknown): void {
    if (this.#errors.has(problem)) return;
    this.#errors.add(problem);

    const error = new Error(`keep doesn't work: ${problem}`, { cause });
    queueMicrotask(() => this.#storage.onError(error));
  }

  failInDatabase(cause: unknown): void {
    this.hasDatabase = false;
    this.fail(`${cause}. Unsaved changes will be lost when this page closes`, cause);
  }

  #followUser(): void {
    const { user } = this.socket;
    const name = this.#expected;

    if (name !== this.#name) this.#switchTo(name);
    else if (user.discards !== this.#discards) this.#eraseOwnStates();
    this.#discards = user.discards;

    // A user who has signed out on another page has left their states behind. A page without a user may only be starting.
    if ((user.owner.hello || name !== "") && this.#confirmed !== name && this.socket.options.user) {
      this.#confirmed = name;
      this.#erase((other) => other !== name);
    }

    for (const kept of [...this.#topics.keys()]) kept.review();
  }

  #followOtherTabs(event: string): void {
    if (!this.isNamedNow && this.isCurrent) void this.socket.renewal.signIn();
    else if (event !== "storage") for (const kept of this.#topics.keys()) kept.refresh();
  }

  #switchTo(name: string): void {
    const topics = [...this.#topics].map(([kept, topic]) => ({
      kept,
      topic,
      handles: [...kept.reporter.handles],
    }));
    const previous = this.#name;
    this.#name = name;

    for (const { kept } of topics) kept.suspend();
    this.#erase((other) => other === previous);
    for (const { topic, handles } of topics) if (topic.status !== "closed") this.#open(topic, handles);
  }

  #followStatus(): void {
    const wasOpen = this.#isOpen;
    this.#isOpen = this.socket.status === "open";

    if (this.socket.status === "closed") for (const stop of this.#stops) stop();
    if (this.isRefused) this.#eraseOwnStates();
    else if (this.socket.error) for (const kept of [...this.#topics.keys()]) kept.wentOffline();
    if (this.#isOpen && !wasOpen) this.#sendForClosedTopics().catch((cause) => this.failInDatabase(cause));
  }

  #eraseOwnStates(): void {
    const name = this.#name;

    for (const kept of [...this.#topics.keys()]) kept.eraseState();
    this.#erase((other) => other === name);
  }

  /** After the last writes of closed topics. */
  #erase(matches: (user: string) => boolean): void {
    const erase = () =>
      eraseStates(this.database, ([address, user]) => address === this.socket.address && matches(user));
    this.#closed = this.#closed.then(erase).catch((cause) => this.failInDatabase(cause));
  }

  /** Joins the topics that have waiting actions, although this page hasn't opened them. Only their pages know the params of others. */
  async #sendForClosedTopics(): Promise<void> {
    const { socket } = this;
    await this.#closed;
    const all = await this.database.transact(({ actions }) => resultOf(actions.getAll()));

    // Those of another identity wait for their topic's next visit, by which time the user may have switched back.
    const { hello } = socket.user.owner;
    const waiting = all.filter(
      ({ failure, identity }) => !failure && hello && isSameIdentity(identity, hello),
    );
    const withParams = new Set(
      waiting.filter(({ params }) => params !== hashOfParams(noParams)).map(({ scope }) => scope),
    );

    for (const scope of new Set(waiting.map((action) => action.scope))) {
      const [, , topic]: Scope = JSON.parse(scope);
      const isOpen = socket.findTopic(topic) !== undefined;
      if (isOpen || withParams.has(scope) || scope !== this.scopeOf(topic) || socket.status !== "open")
        continue;

      const handle = new Handle(socket, topic, { keep: { ...this.#storage.keep, check() {} } });
      this.#senders.add(handle);
      // A refusal fails the actions, which the topic's next page reports.
      handle.join(undefined).catch(() => {});
    }
  }
}
