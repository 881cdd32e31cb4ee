import { Denial, logDenial, refusesWithoutReply } from "../../channels/admission-result.js";
import { toJson } from "../../channels/delivery/payload.js";
import type { RoomDefinition } from "../../channels/room-definition.js";
import type { Cancel } from "../../shared/clock.js";
import type { Json } from "../../shared/json.js";
import { isPromise, Reply } from "../../shared/result.js";
import { failures } from "../failures.js";
import type { RoomContext } from "../room-context.js";
import { toState } from "../state/state.js";
import { reportCrash } from "./crashes.js";

/** The longest time that a load may take. One that hangs must not keep its room from beginning for ever. */
const LOAD_MS_MAX = 30_000;

type Load =
  | { readonly kind: "none" }
  | { readonly kind: "running"; readonly cancelTimeout: Cancel }
  | { readonly kind: "done"; readonly result: Json | Reply };

/** The result of the callback of `.state(…)`, on the node that is about to begin a room. All operations that wait there share one load. */
export class FirstState {
  readonly #topic: string;
  readonly #definition: RoomDefinition;
  readonly #context: RoomContext;
  readonly #onLoaded: () => void;
  #load: Load = { kind: "none" };

  constructor(topic: string, definition: RoomDefinition, context: RoomContext, onLoaded: () => void) {
    this.#topic = topic;
    this.#definition = definition;
    this.#context = context;
    this.#onLoaded = onLoaded;
  }

  get isLoading(): boolean {
    return this.#load.kind === "running";
  }

  /**
   * The state, or the reason why the room does not begin. Throws what a synchronous callback throws. If `isLoading` is true right
   * afterwards, the commit MUST be thrown away, and made again after the load.
   */
  get(): Json | Reply {
    if (this.#load.kind === "done") return this.#load.result;

    const returned = this.#definition.initialState(this.#topic);
    if (!isPromise(returned)) return this.#toResult(returned);

    this.#await(returned);
    return failures.busy;
  }

  /** Drops the loaded state. The room may have begun since the load, and may have changed what the application's database has. */
  forget(): void {
    if (this.#load.kind === "running") this.#load.cancelTimeout();
    if (this.#load.kind !== "none") this.#load = { kind: "none" };
  }

  #await(loading: PromiseLike<unknown>): void {
    const finish = (result: Json | Reply): void => {
      if (this.#load !== load) return;

      load.cancelTimeout();
      this.#load = { kind: "done", result };
      this.#onLoaded();
    };
    const fail = (cause: unknown): void => {
      reportCrash(this.#context, { kind: "state", cause }, { topic: this.#topic });
      this.#context.reportError(cause, { kind: "state", topic: this.#topic });
      finish(failures.loadCrashed);
    };

    const cancelTimeout = this.#context.clock.after(LOAD_MS_MAX, () =>
      fail(new Error(`the state callback has not returned within ${LOAD_MS_MAX} ms`)),
    );
    const load = { kind: "running", cancelTimeout } as const;
    this.#load = load;

    Promise.resolve(loading)
      // A query that finds nothing must not create the room. Only a synchronous `null` or `false` is a state.
      .then((loaded) => this.#toResult((loaded ?? false) === false ? new Denial("state", loaded) : loaded))
      .then(finish, fail);
  }

  #toResult(returned: unknown): Json | Reply {
    const result = refusesWithoutReply(returned) ? new Denial("state", returned) : returned;
    logDenial(result, this.#topic, this.#context.logger);

    if (!(result instanceof Reply)) return toState(result);
    if (result.status === "ok")
      throw new TypeError("the state callback must return the state itself, or error(…)");

    return new Reply(result.status, JSON.parse(toJson(result.response ?? {})));
  }
}
