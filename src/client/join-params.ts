import type { Params } from "./subscriber.js";

/** The key of a join without params. */
export const noParams = "{}";

/** The event of a channel whose earlier events may be another tenant's. Servers do not send it. */
export const paramsChanged = "phx_params_changed";

/** What all handles of a topic share, as JSON. Each has its own `since`. */
export function keyOf(params: Params): string {
  return JSON.stringify({ ...params, since: undefined });
}

/** Params as the application has given them. */
export interface ParamsSource {
  /** Returns the params of each join. */
  readonly make: () => Params;
  /** The key of its first result. */
  readonly key: string;
}

/** The params of a topic's joins. They can select a tenant, so pushes and lists that outlast something depend on whether they change. */
export class JoinParams {
  source: ParamsSource = { make: () => ({}), key: noParams };
  /** The key of the source's latest result. */
  latestKey = noParams;
  /** Whether a component has left for another topic, so that the source may return that topic's params. */
  hasMovedOn = false;
  readonly #user: { readonly discards: number };
  /** The key of the latest accepted join, or else of the first source. */
  #acceptedKey: string | undefined;
  /** The user's `discards` when `latestKey` was last known to be theirs. */
  #discards = 0;

  constructor(user: { readonly discards: number }) {
    this.#user = user;
  }

  use(source: ParamsSource): void {
    this.source = source;
    this.latestKey = source.key;
    this.hasMovedOn = false;
    this.#acceptedKey ??= source.key;
    this.#discards = this.#user.discards;
  }

  next(): Params {
    const params = this.source.make() ?? {};
    this.latestKey = keyOf(params);
    return params;
  }

  /** For the last pushes of components that are gone. Undefined if the params have changed, or may be a previous user's. */
  unchanged(): Params | undefined {
    const key = this.latestKey;
    if (this.hasMovedOn && this.#discards === this.#user.discards) return JSON.parse(key);

    const params = this.next();
    return key === this.latestKey ? params : undefined;
  }

  /** The server has accepted the latest join. Returns whether the one before had the same params. */
  accept(): boolean {
    const isSame = (this.#acceptedKey ?? noParams) === this.latestKey;
    this.#acceptedKey = this.latestKey;
    this.#discards = this.#user.discards;
    return isSame;
  }
}
