import { phx } from "../channels/protocol/message.js";
import type { Clock } from "../shared/clock.js";
import { BlockedTime } from "./blocked-time.js";
import { CallTimes } from "./call-times.js";
import { CountBy } from "./count-by.js";
import { Histogram } from "./histogram.js";

const joinResults = ["ok", "refused", "denied", "limited", "timeout", "crashed"] as const;

/**
 * How a join ended. `refused`: by the application, or for invalid params. `denied`: by the client's permissions. `limited`:
 * by a limit of the socket or the node.
 */
export type JoinResult = (typeof joinResults)[number];

const resumeResults = ["recovered", "incomplete"] as const;

/** Whether a client that came back received all messages that it had missed. */
export type ResumeResult = (typeof resumeResults)[number];

/** The event label of all events that `onOther` handles: clients choose their names. */
const OTHER_EVENTS = "*";

/** The event label of the callbacks that answer no message of the client. */
export const OTHER_CALLBACKS = "afterJoin, info or intercept";

/** The handlers of a channel: by event, and the one of `onOther`. */
export interface Handlers {
  readonly events: ReadonlyMap<string, unknown>;
  readonly otherEvents: unknown;
}

export class RouteMetrics {
  channels = 0;
  /** Broadcasts without history that were dropped, because their retried push may have been handled. */
  droppedBroadcasts = 0;
  /** The events of those that the log has named. */
  readonly droppedEvents = new Set<string>();
  readonly joins = new CountBy<JoinResult>(joinResults);
  readonly resumes = new CountBy<ResumeResult>(resumeResults);
  readonly joinTimes = new Histogram();
  /** By the names of the events that the application has declared. */
  readonly handlerTimes = new Map<string, CallTimes>();
  /** By event. Only handlers that have blocked the node are in it. */
  readonly blockedTimes = new Map<string, BlockedTime>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Adds the events of a channel. Several sockets may have the same pattern. */
  declare({ events, otherEvents }: Handlers): void {
    for (const event of [...events.keys(), ...(otherEvents === undefined ? [] : [OTHER_EVENTS])]) {
      if (!this.handlerTimes.has(event)) this.handlerTimes.set(event, new CallTimes(this.#clock));
    }
  }

  /** Events that the application has not declared share one entry. */
  blockedBy(event: string): BlockedTime {
    const isDeclared = this.handlerTimes.has(event) || event === phx.join || event === OTHER_CALLBACKS;
    const label = isDeclared ? event : OTHER_EVENTS;

    const time = this.blockedTimes.get(label) ?? new BlockedTime(label);
    this.blockedTimes.set(label, time);
    return time;
  }

  /** The times of the handler of an event; undefined: it has no handler. */
  timesOf(event: string): CallTimes | undefined {
    return this.handlerTimes.get(event) ?? this.handlerTimes.get(OTHER_EVENTS);
  }
}
