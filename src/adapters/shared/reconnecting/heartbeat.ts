import type { Cancel, Clock } from "../../../shared/clock.js";
import type { BrokerLink } from "../driver.js";

export const pingPeriodMs = 1_000;
/** A link is silent after this number of periods without an answer or a message. */
const silentAfterPeriods = 2;
const deadAfterPeriods = 10;

export interface HeartbeatHandler {
  /** The broker is busy, or the link is broken. */
  onSilent(): void;
  /** The link has been silent for too long. */
  onDead(): void;
}

/**
 * Pings the broker over one link, and notices when it stops answering. It counts periods instead of measuring time: while this process
 * is blocked no period passes, so a link whose answer only waits to be read is not closed.
 */
export class Heartbeat {
  readonly stop: Cancel;
  readonly #link: BrokerLink;
  readonly #handler: HeartbeatHandler;
  readonly #idlePeriodMs: number;
  #sincePingMs = 0;
  #isPingUnanswered = false;
  #hasMessageInPeriod = false;
  /** Whole periods since the last answer or message of the broker. */
  #silentPeriods = 0;

  /** `idlePeriodMs`: the time between two pings while no published message waits for the broker. */
  constructor(link: BrokerLink, clock: Clock, handler: HeartbeatHandler, idlePeriodMs = 0) {
    this.#idlePeriodMs = idlePeriodMs;
    this.#link = link;
    this.#handler = handler;
    this.stop = clock.every(pingPeriodMs, () => this.#endPeriod());
  }

  get isAnswering(): boolean {
    return this.#silentPeriods === 0;
  }

  get isSilent(): boolean {
    return this.#silentPeriods >= silentAfterPeriods && !this.#hasMessageInPeriod;
  }

  /** A message counts as a sign of life, because the answer to a ping can wait behind many messages. */
  onMessage(): void {
    this.#hasMessageInPeriod = true;
  }

  #endPeriod(): void {
    const wasSilent = this.#isPingUnanswered && !this.#hasMessageInPeriod;
    this.#silentPeriods = wasSilent ? this.#silentPeriods + 1 : 0;
    this.#hasMessageInPeriod = false;

    this.#sincePingMs += pingPeriodMs;
    const isPingDue = this.#sincePingMs >= this.#idlePeriodMs || this.#link.pendingBytes > 0;

    if (!this.#isPingUnanswered && isPingDue) this.#ping();
    else if (this.#silentPeriods === silentAfterPeriods) this.#handler.onSilent();
    else if (this.#silentPeriods === deadAfterPeriods) this.#handler.onDead();
  }

  #ping(): void {
    this.#isPingUnanswered = true;
    this.#sincePingMs = 0;

    const onAnswer = () => {
      this.#isPingUnanswered = false;
      this.#silentPeriods = 0;
    };
    // It rejects when the link is lost, which the link reports by itself.
    this.#link.settled().then(onAnswer, () => {});
  }
}
