import { EndpointCore } from "../endpoint/endpoint.js";
import type { Mount } from "../sockets/mount.js";
import { whenQuiet } from "./connection.js";
import { FakeTime } from "./fake-time.js";

const tested = new WeakMap<EndpointCore, TestedEndpoint>();

/** What the test clients of one endpoint share: its time, and the errors that the test has not seen yet. */
export class TestedEndpoint {
  readonly core: EndpointCore;
  readonly time: FakeTime;
  readonly #roomErrors: unknown[] = [];

  static of(endpoint: object, caller: string): TestedEndpoint {
    if (!(endpoint instanceof EndpointCore))
      throw new TypeError(`${caller} requires an endpoint returned by createEndpoint`);

    const found = tested.get(endpoint) ?? new TestedEndpoint(endpoint);
    tested.set(endpoint, found);
    return found;
  }

  private constructor(core: EndpointCore) {
    this.core = core;
    this.time = new FakeTime(core);
    if (core.rooms !== undefined) core.rooms.context.crashes = this.#roomErrors;

    core.onStopped = () => {
      this.time.stop();
      if (this.#roomErrors.length > 0) throw this.#roomErrors.splice(0)[0];
    };
  }

  /** Errors of rooms come first, because a handler may have failed only as their result. */
  throwNextError({ crashes = [] }: Mount): void {
    const lists = [this.#roomErrors, crashes];
    const errors = lists.flat();
    if (errors.length === 0) return;

    // The error of a view can be in both lists, because it also crashes its channel.
    const [next] = errors;
    for (const list of lists) if (list.includes(next)) list.splice(list.indexOf(next), 1);
    throw next;
  }

  takeErrors(): unknown[] {
    const ofRooms = this.#roomErrors.splice(0);
    const ofChannels = this.core.mounts.flatMap(({ crashes = [] }) => crashes.splice(0));
    return [...ofRooms, ...ofChannels.filter((error) => !ofRooms.includes(error))];
  }
}

/**
 * Waits until the endpoint has nothing left to do. Resolves with the errors of callbacks that the test has not seen yet, which then no
 * longer fail it. Errors are collected from the first `connect` on.
 *
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { takeErrors } from "simurgh/testing";
 *
 * assert.deepEqual(await takeErrors(endpoint), [new Error("the database is unreachable")]);
 * ```
 */
export async function takeErrors(endpoint: { stop(): Promise<void> }): Promise<unknown[]> {
  const found = TestedEndpoint.of(endpoint, "takeErrors");
  found.time.wake();

  await whenQuiet(found.core);
  return found.takeErrors();
}
