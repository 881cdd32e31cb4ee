import { roomEvents } from "../channels/protocol/room.js";
import type { Session } from "../channels/session.js";
import { stringify } from "../client/stringify.js";
import { bytesOf, decode, encode, type ServerMessage } from "../client/wire.js";
import type { EndpointCore } from "../endpoint/endpoint.js";
import { openSession } from "../sockets/connect.js";
import type { AcceptedConnect } from "../sockets/connect-decision.js";
import type { Mount } from "../sockets/mount.js";
import { LocalSink } from "./local-sink.js";

// Fake timers of a test runner may replace the global function later.
const { setImmediate } = globalThis;

/** Waits for the end of this turn of the event loop. Promises that need no timer and no I/O have settled then. */
export function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Turns of the event loop without a callback at work after which an endpoint has sent everything. */
const QUIET_TURNS = 10;

/** Maximum duration of a callback. Less than the timeout of test runners, whose error does not name the cause. */
const CALLBACK_MS_MAX = 4_000;

/** Waits until the endpoint has nothing left to do, or `isDone`. */
export async function whenQuiet(
  { clock, counters, presences }: EndpointCore,
  isJoining = () => false,
  isDone = () => false,
): Promise<void> {
  const isWorking = () =>
    isJoining() ||
    counters.callbacks_waiting > 0 ||
    [...presences.values()].some(({ fetcher }) => fetcher.pending > 0);

  const untilMs = clock.monotonic() + CALLBACK_MS_MAX;
  for (let quiet = 0; quiet < QUIET_TURNS && !isDone(); quiet++) {
    for (const { feeds } of presences.values()) feeds.flush();
    await turn();
    if (!isWorking()) continue;
    quiet = 0;
    if (clock.monotonic() > untilMs) throw new Error(`a callback took more than ${CALLBACK_MS_MAX} ms`);
  }
}

/** What a connection needs of its endpoint. */
interface Host {
  readonly core: EndpointCore;
  readonly time: { wake(): void };
  throwNextError(mount: Mount): void;
}

/** How a connection was closed. */
export interface CloseFrame {
  readonly code: number;
  readonly reason: string;
}

/** A client's end of a connection in the same process. */
export class Connection {
  closed: CloseFrame | undefined = undefined;
  /** The latest state of each room, by topic. */
  readonly states = new Map<string, unknown>();
  readonly #endpoint: Host;
  readonly #mount: Mount;
  readonly #session: Session;
  /** Pushes that wait for a reply, each with its reply. */
  readonly #replies = new Map<string | null, unknown>();
  #messages: ServerMessage[] = [];
  #lastRef = 0;

  constructor(endpoint: Host, mount: Mount, accepted: AcceptedConnect) {
    this.#endpoint = endpoint;
    this.#mount = mount;

    const sink = new LocalSink(mount, {
      received: (data) => this.#receive(decode(data)),
      closed: (code, reason) => {
        this.closed ??= { code, reason };
      },
    });
    this.#session = openSession(mount, accepted, sink);
  }

  /** Sends a message. Resolves with the payload of the reply; undefined: there is none. */
  async request(topic: string, event: string, payload: unknown): Promise<unknown> {
    this.#endpoint.time.wake();
    if (this.closed !== undefined) throw new Error(`${event}: the connection is closed`);

    this.#lastRef += 1;
    const ref = String(this.#lastRef);
    this.#replies.set(ref, undefined);

    // A topic has one join at a time, so its name can be the reference of the join.
    const frame = encode([topic, ref, topic, event], bytesOf(payload) ?? stringify(payload));
    if (typeof frame === "string") this.#session.onText(frame);
    else this.#session.onBinary(frame);

    try {
      await this.idle(() => this.#replies.get(ref) !== undefined);
      return this.#replies.get(ref);
    } finally {
      this.#replies.delete(ref);
    }
  }

  /** Waits until the endpoint has nothing left to do, or `isDone`. Throws the error of a callback that has failed. */
  async idle(isDone = () => false): Promise<void> {
    this.#endpoint.time.wake();
    await whenQuiet(this.#endpoint.core, () => this.#session.handling !== undefined, isDone);
    this.#endpoint.throwNextError(this.#mount);
  }

  /** Removes the messages that `matches`, and returns them. */
  take(matches: (message: ServerMessage) => boolean): ServerMessage[] {
    const taken = this.#messages.filter(matches);
    this.#messages = this.#messages.filter((message) => !taken.includes(message));
    return taken;
  }

  disconnect(): void {
    this.#endpoint.time.wake();
    this.closed ??= { code: 1000, reason: "" };
    this.#session.onClose();
  }

  #receive(message: ServerMessage): void {
    const [, ref, topic, event, payload] = message;
    if (event === roomEvents.state) this.states.set(topic, Object(payload).state);

    if (event === "phx_reply" && this.#replies.has(ref)) this.#replies.set(ref, payload);
    else this.#messages.push(message);
  }
}
