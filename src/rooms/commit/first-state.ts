import { isAsyncFunction } from "node:util/types";
import { Denial, logDenial, refusesWithoutReply } from "../../channels/admission-result.js";
import { toJson } from "../../channels/delivery/payload.js";
import { Refusal } from "../../channels/delivery/refusal.js";
import type { RoomDefinition } from "../../channels/room-definition.js";
import type { Cancel } from "../../shared/clock.js";
import type { Json } from "../../shared/json.js";
import { isPromise, onRejection, Reply } from "../../shared/result.js";
import { failures } from "../failures.js";
import type { RoomContext } from "../room-context.js";
import type { RoomHost } from "../room-host.js";
import { toState } from "../state/state.js";
import { reportCrash } from "./crashes.js";
import { LoadGate } from "./load-gate.js";
import type { OperationQueue } from "./operation-queue.js";

/** The longest time that a load may take. One that hangs must not keep its room from beginning for ever. */
const LOAD_MS_MAX = 30_000;

/** While final tasks hold the load back, or a restored room checks itself. It's no answer: the operation stays in the queue. */
export const AWAITS_TASK = new Refusal("room awaits a task");

/** Whether an initializer has ever returned a promise. Only a call shows that, unless it's an `async` function. */
const returnsPromises = new WeakMap<RoomDefinition["initialState"], boolean>();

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
  readonly #queue: OperationQueue;
  readonly #gate: LoadGate;
  #load: Load = { kind: "none" };

  constructor(
    topic: string,
    definition: RoomDefinition,
    host: RoomHost,
    queue: OperationQueue,
    onLoaded: () => void,
  ) {
    this.#topic = topic;
    this.#definition = definition;
    this.#context = host.context;
    this.#onLoaded = onLoaded;
    this.#queue = queue;
    this.#gate = new LoadGate(topic, definition, host, onLoaded);
  }

  get isLoading(): boolean {
    return this.#load.kind === "running" || this.#gate.isChecking;
  }

  /**
   * The state, or the reason why the room does not begin. Throws what a synchronous callback throws. If `isLoading` is true right
   * afterwards, the commit MUST be thrown away, and made again after the load.
   */
  get(): Json | Reply {
    if (this.#load.kind === "done") return this.#load.result;

    const { initialState, save } = this.#definition;
    const isAsync = returnsPromises.get(initialState) ?? (isAsyncFunction(initialState) || undefined);
    // The saves of two rooms of a topic must not overlap, even if the second one loads nothing.
    const mustWait = save !== undefined || isAsync;
    const gate = mustWait === false ? "unchecked" : this.#passGate();
    if (gate === "checking") return failures.busy;
    if (gate === "closed" && mustWait) return AWAITS_TASK;

    const returned = initialState(this.#topic);
    returnsPromises.set(initialState, isAsync === true || isPromise(returned));
    if (!isPromise(returned)) return this.#toResult(returned);

    if (gate !== "open" && this.#gate.isNeeded) {
      // This load may be stale, so only its failure is of use.
      onRejection(returned, (cause) => this.#reportCrash(cause));
      return this.get();
    }

    this.#await(returned);
    return failures.busy;
  }

  #passGate(): "open" | "checking" | "closed" {
    return this.#gate.isNeeded ? this.#gate.pass(this.#queue.callingFinalTasks()) : "open";
  }

  /** Drops the loaded state. The room may have begun since the load, and may have changed what the application's database has. */
  forget(): void {
    this.#gate.forget();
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
      this.#reportCrash(cause);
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

  #reportCrash(cause: unknown): void {
    reportCrash(this.#context, { kind: "state", cause }, { topic: this.#topic });
    this.#context.reportError(cause, { kind: "state", topic: this.#topic });
  }

  #toResult(returned: unknown): Json | Reply {
    const result = refusesWithoutReply(returned) ? new Denial("state", returned) : returned;
    logDenial(result, this.#topic, this.#context.logger);

    if (!(result instanceof Reply)) return toState(result);
    if (result.status === "ok")
      throw new TypeError("the state callback must return the state itself, or error(…)");

    return new Reply(result.status, JSON.parse(toJson(result.response ?? {}, { root: "reply" })));
  }
}
