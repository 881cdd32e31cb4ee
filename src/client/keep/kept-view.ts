import type { RoomTerms } from "../../channels/protocol/room.js";
import type { Hello } from "../hello.js";
import { isSameIdentity } from "../hello.js";
import type { Push } from "../push.js";
import type { Topic } from "../topic.js";
import { hashOfParams, type KeptIdentity, type KeptState } from "./records.js";

/** Shows a kept state while the topic has none from the server, and makes the next one to keep. */
export class KeptView {
  /** What stands in for the server's state. */
  kept: KeptState | undefined;
  /** That of the latest state, even if that is no longer shown. */
  identity: KeptIdentity | undefined;
  readonly #topic: Topic;
  readonly #scope: string;
  /** Whose the server's latest state is. Undefined if it must not be kept. */
  #owner: Pick<KeptState, "identity" | "params"> | undefined;
  #terms: RoomTerms | undefined;

  constructor(topic: Topic, scope: string) {
    this.#topic = topic;
    this.#scope = scope;
  }

  /** The latest that are known, which may be an earlier page's. */
  get terms(): RoomTerms | undefined {
    this.#terms = this.#topic.queue.terms ?? this.#terms;
    return this.#terms;
  }

  /** The topic has a state from the server. */
  follow(identity: KeptIdentity | undefined): void {
    this.kept = undefined;
    this.identity = identity;
    this.#owner = identity && { identity, params: hashOfParams(this.#topic.params.acceptedKey) };
  }

  /** Takes an earlier page's state, if this page can read it. `hello` is undefined before the greeting. */
  offer(state: KeptState, hello: Hello | undefined): void {
    const { room, queue, params } = this.#topic;
    const { route, version, oldest, identity } = state;
    const pageVersion = queue.pageVersion(route) ?? version;

    const isReadable = oldest <= pageVersion && pageVersion <= version;
    const isOwn =
      state.params === hashOfParams(params.keyOfPushes) && (!hello || isSameIdentity(identity, hello));
    if (!isOwn || room.hasState) return;

    this.identity = identity;
    this.#terms ??= state;
    if (!isReadable) return;

    this.kept = state;
    queue.see(route, version);
  }

  /** Whether a sign-in has come with other params than those of the kept state. */
  get hasOtherParams(): boolean {
    const { params } = this.#topic;
    return params.mayChange && (params.haveChanged || hashOfParams(params.latestKey) !== this.kept?.params);
  }

  /** Returns whether it has shown the kept state. */
  showIfMissing(): boolean {
    const { room } = this.#topic;
    if (this.kept === undefined || room.hasState || this.hasOtherParams) return false;

    const { state, revision, epoch } = this.kept;
    room.showKept({ state: JSON.parse(state), version: revision, epoch });
    return true;
  }

  /** Whether the shown state lacks the change of a pending push, and the page's updater can apply it. */
  lacks({ id, transmissions, sentAt, pageVersion }: Push): boolean {
    const { kept } = this;
    if (kept !== undefined && pageVersion !== undefined && pageVersion < kept.oldest) return false;
    if (transmissions === 0) return true;

    // A newer state that another tab has stored most likely has the change.
    return kept !== undefined && (kept.lacking.includes(id) || (sentAt?.revision ?? 0) >= kept.revision);
  }

  /** The server's state with all confirmed changes. Undefined if there is none to keep. */
  snapshot(pending: Iterable<Push>): KeptState | undefined {
    const { room, queue } = this.#topic;
    const { terms } = this;
    const confirmed = room.isKept || !room.hasState ? undefined : room.changes.confirmed();
    if (confirmed === undefined || !terms || !queue.point || !this.#owner) return undefined;

    const { route, version, oldest, actions } = terms;
    return {
      ...queue.point,
      ...this.#owner,
      scope: this.#scope,
      atMs: Date.now(),
      route,
      version,
      oldest,
      actions,
      state: JSON.stringify(confirmed),
      lacking: [...pending].filter(({ id }) => room.changes.isPending(id)).map(({ id }) => id),
    };
  }

  /** Until the server's next state, nothing is shown in its place, and nothing is kept. */
  forget(): void {
    this.kept = this.#owner = undefined;
  }
}
