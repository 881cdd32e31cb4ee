import type { webSocketDefaults } from "../options/option-groups.js";
import type { Cancel, Clock } from "../shared/clock.js";
import type { SessionWriter } from "./delivery/session-writer.js";
import type { Sink } from "./transport.js";

/** Minimum number of checks within a connection's timeout. */
const CHECKS = 4;
const PERIOD_MS_MAX = 10_000;
/** The length of a slice. Connections are checked in slices, so that pings are not sent all at once. */
const SLICE_MS = 1_000;
/** How long a client may read nothing before it is closed. Half of the timeout applies if that is less. */
const PATIENCE_MS = 30_000;

export type LivenessSettings = Readonly<Pick<typeof webSocketDefaults, "timeoutMs" | "pings">>;

export interface LivenessTarget {
  /** Closes the connection if its client is silent or does not read. Is called every `periodMs`. */
  checkLiveness(settings: LivenessSettings, periodMs: number): void;
}

/** Checks each connection once per period. Returns a function that stops the checks. */
export function startLivenessChecks(
  connections: ReadonlySet<LivenessTarget>,
  settings: LivenessSettings,
  clock: Clock,
): Cancel {
  const periodMs = Math.max(1, Math.min(PERIOD_MS_MAX, Math.floor(settings.timeoutMs / CHECKS)));
  const slices = Math.max(1, Math.floor(periodMs / SLICE_MS));
  let unchecked = connections.values();
  let slice = 0;

  return clock.every(Math.floor(periodMs / slices), () => {
    slice = (slice + 1) % slices;

    // The last slice takes all that are left, because the number of connections changes during a period.
    const isLast = slice === 0;
    const count = isLast ? connections.size : Math.ceil(connections.size / slices);
    for (let i = 0; i < count; i++) unchecked.next().value?.checkLiveness(settings, periodMs);

    if (isLast) unchecked = connections.values();
  });
}

/** `stalled`: the client reads nothing. `incomplete`: its message does not end. `idle`: it sends nothing. */
export type LivenessFault = "stalled" | "incomplete" | "idle";

interface CheckedConnection {
  readonly sink: Sink;
  readonly writer: SessionWriter;
  /** When the last complete message arrived. */
  readonly messageAtMs: number;
}

/** What the earlier checks of one connection have found. */
export class Liveness {
  #seenBytes = -1;
  #receivedAtMs = 0;
  /** Time of the first check that found the present incomplete message. */
  incompleteSinceMs: number | undefined = undefined;
  #stalledSinceMs: number | undefined = undefined;

  /** Returns why the connection must be closed, if so. Pings a silent client, and one that may be behind. */
  check(
    { sink, writer, messageAtMs }: CheckedConnection,
    { timeoutMs, pings }: LivenessSettings,
    periodMs: number,
    nowMs: number,
  ): LivenessFault | undefined {
    const patienceMs = Math.min(PATIENCE_MS, timeoutMs / 2);

    if (writer.sampleStall()) {
      // The writer compares with the previous check, so the stall began a period ago.
      this.#stalledSinceMs ??= nowMs - periodMs;
      if (nowMs - this.#stalledSinceMs >= patienceMs) return "stalled";
    } else {
      this.#stalledSinceMs = undefined;
    }

    // If a message was completed meanwhile, the incomplete one is another one.
    const isSameMessage = messageAtMs <= (this.incompleteSinceMs ?? nowMs);
    if (sink.incompleteBytes > 0 && isSameMessage) {
      this.incompleteSinceMs ??= nowMs;
      if (nowMs - this.incompleteSinceMs >= timeoutMs) return "incomplete";
    } else {
      this.incompleteSinceMs = undefined;
    }

    const { bytesReceived } = sink;
    if (bytesReceived !== this.#seenBytes) {
      this.#seenBytes = bytesReceived;
      this.#receivedAtMs = nowMs;
    }
    const silentMs = nowMs - this.#receivedAtMs;
    if (silentMs >= timeoutMs) return "idle";

    // After one to two periods of silence. Proxies often close a connection after 30 s, just before the heartbeat of phoenix.js.
    if (pings && silentMs > 0) writer.ping();
    if (pings) writer.measureLag();
    return undefined;
  }
}
