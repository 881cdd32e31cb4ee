import type { RoomDefinition } from "../../channels/room-definition.js";
import type { Json } from "../../shared/json.js";
import { requireSync } from "../../shared/result.js";
import { type LossyValue, WEIGHT_MAX } from "../../shared/sendable.js";
import { withOwnAssigns } from "../members/own-assigns.js";
import type { Viewer } from "../room-types.js";
import { namesOfUser } from "../state/inherited-names.js";
import { plainOf, type StateValue } from "../state/overlay.js";
import { isFailedCall, isTypeError } from "../state/state.js";
import { sizeOf } from "../state/state-size.js";
import { BARE_STATES } from "./bare-state.js";
import { isConstant, viewToJson } from "./view-json.js";

type View = NonNullable<RoomDefinition["view"]>;

type Sight =
  | { readonly kind: "untried"; readonly view: View }
  | { readonly kind: "personal"; readonly view: View }
  | { readonly kind: "common"; readonly result: StateValue };

/** A view that refused a value would lock its clients out, so it's sent all the same. */
export interface ViewLosses {
  /** Undefined once a loss has been reported, because each later state is likely to have the same one. */
  readonly onLoss: ((error: LossyValue) => void) | undefined;
}

/** What the clients see of one frozen state. A view that reads only the state runs once for all of them. */
export class Views {
  readonly #state: StateValue;
  readonly #losses: ViewLosses;
  #sight: Sight;
  /** The latest result of a personal view. */
  #latest: Json | undefined = undefined;

  constructor(view: View | undefined, state: StateValue, losses: ViewLosses) {
    this.#state = state;
    this.#losses = losses;

    if (view === undefined) this.#sight = { kind: "common", result: state };
    else this.#sight = { kind: view.length >= 2 ? "personal" : "untried", view };
  }

  /** `stored` has the members as the record has them. Throws what the view throws. */
  of(assigns: object, stored?: Viewer): StateValue {
    if (this.#sight.kind === "common") return this.#sight.result;

    const viewer = stored && ownViewerOf(stored, assigns);
    if (this.#sight.kind === "untried") this.#sight = this.#tryOut(this.#sight.view, assigns, viewer);

    if (this.#sight.kind === "common") return this.#sight.result;

    const { view } = this.#sight;
    const runView = (state: Json): unknown => view(state, assigns, viewer);

    // Otherwise a user named `constructor` would pass `name in state.admins`, and see what only those may see.
    const hasSuchName = namesOfUser(assigns, viewer?.member).length > 0;
    if (hasSuchName) return this.#runHidingNames(runView);

    // Views mostly differ in a few fields. Parts of an earlier state's view aren't reused: a slice of a text keeps the whole text alive.
    this.#latest = this.#run(runView, this.#latest);
    return this.#latest;
  }

  /** Whether other clients may get the same result from `of`. */
  isShared(result: StateValue): boolean {
    return this.#sight.kind === "common" || isConstant(result);
  }

  /**
   * `length` counts neither default nor rest parameters, so the view gets a proxy that notices every use. A view that uses the proxy, or
   * throws, runs again with the real assigns: a proxy cannot be cloned, for example.
   */
  #tryOut(view: View, assigns: object, viewer: Viewer | undefined): Sight {
    let wasRead = false;
    // Each operation on a proxy looks up its trap. It finds none here, and goes on to the assigns.
    const traps = new Proxy(
      {},
      {
        get() {
          wasRead = true;
        },
      },
    );

    try {
      const result = this.#run((state) =>
        view(state, new Proxy(assigns, traps), viewer && new Proxy<Viewer>(viewer, traps)),
      );
      return wasRead ? { kind: "personal", view } : { kind: "common", result };
    } catch {
      return { kind: "personal", view };
    }
  }

  /** The view runs as plain JavaScript, unless it then fails or returns an inherited value: `hands[name] ?? []`. */
  #run(view: (state: Json) => unknown, earlier?: Json): Json {
    try {
      return this.#toJson(view(plainOf(this.#state)), true, earlier);
    } catch (cause) {
      if (!isTypeError(cause)) throw cause;
    }
    return this.#runHidingNames(view);
  }

  #runHidingNames(view: (state: Json) => unknown): Json {
    const runOn = (state: Json): Json => this.#toJson(view(state), false);

    for (const bareStates of BARE_STATES) {
      try {
        return runOn(bareStates.of(plainOf(this.#state)));
      } catch (cause) {
        // The view may have called a method that this state lacks.
        if (!isFailedCall(cause)) throw cause;
      }
    }
    return runOn(plainOf(this.#state));
  }

  #toJson(result: unknown, refusesInherited: boolean, earlier?: Json): Json {
    // A view may always show the whole state.
    const weightMax = WEIGHT_MAX + sizeOf(this.#state).heapBytes;
    return viewToJson(requireSync("view", result) ?? null, {
      refusesInherited,
      weightMax,
      earlier,
      onLoss: this.#losses.onLoss,
    });
  }
}

/** The member has the assigns of this connection, and stays the same object as its entry in `members`. */
function ownViewerOf(stored: Viewer, assigns: object): Viewer {
  const member = withOwnAssigns(stored.member, assigns);
  // A copy, because `stored` serves later commits too.
  if (member === stored.member) return { ...stored };

  return {
    member,
    members: Object.freeze(stored.members.map((one) => (one === stored.member ? member : one))),
  };
}
