import { reconnectPauseMs } from "../../../shared/backoff.js";
import { plainReasonOf, reasonOf } from "../../../shared/connect-error.js";
import { SimurghError } from "../../../shared/errors.js";
import { pause } from "../../../shared/pause.js";
import { settlesWithin } from "../../../shared/settles-within.js";
import type { BrokerTiming } from "../broker-options.js";
import type { BrokerDriver, BrokerLink, BrokerLinkHandler, BrokerMessage, LinkHost } from "../driver.js";
import { type Candidate, prepareCandidate, stoppedError } from "./candidate.js";
import { Heartbeat, pingPeriodMs } from "./heartbeat.js";
import { LinkReplacement } from "./link-replacement.js";

export interface ReconnectingLinkHandler<Link extends BrokerLink>
  extends Pick<BrokerLinkHandler, "onMessage" | "onRefused"> {
  /** Subscribes on a new link. MUST settle even if the broker does not answer. If it rejects, the link is closed. */
  prepare(link: Link): Promise<void>;
  /** The link is ready. `again`: it replaces a lost one. */
  onUp(link: Link, again: boolean): void;
  /** The link is lost. Reconnecting has started. */
  onDown(reason: string): void;
}

/**
 * Keeps a link to the broker. A link is replaced in three cases:
 * - It is lost: `#reconnect`.
 * - It is silent while the broker answers on another connection, or for too long: `#probe` and {@link Heartbeat}.
 * - Its server is about to stop: {@link LinkReplacement}. Only this case loses no message, and calls neither `onDown` nor `onUp`.
 *
 * The client libraries can reconnect by themselves. But they queue messages meanwhile, and do not notice a silent server in time.
 */
export class ReconnectingLink<Link extends BrokerLink = BrokerLink> {
  readonly #driver: BrokerDriver<Link>;
  readonly #host: LinkHost;
  readonly #timing: BrokerTiming;
  readonly #handler: ReconnectingLinkHandler<Link>;
  /** Aborted by `close`. It ends every pause, and the preparation of a new link. */
  readonly #closed = new AbortController();
  #active: { readonly link: Link; readonly heartbeat: Heartbeat } | undefined;
  #replacement: LinkReplacement<Link> | undefined;
  /** Replacements run one after the other: the next server may announce its stop before the node has moved to it. */
  #lastReplacement: Promise<void> = Promise.resolve();
  /** The latest attempt to connect. `close` waits for it, so that it leaves no socket open. */
  #lastAttempt: Promise<void> = Promise.resolve();

  constructor(
    driver: BrokerDriver<Link>,
    host: LinkHost,
    timing: BrokerTiming,
    handler: ReconnectingLinkHandler<Link>,
  ) {
    this.#driver = driver;
    this.#host = host;
    this.#timing = timing;
    this.#handler = handler;
  }

  /** The link. Undefined while there is none that is ready. */
  get current(): Link | undefined {
    return this.#active?.link;
  }

  /** Whether the broker answers now. Otherwise other nodes may be silent without a fault of theirs. */
  get isAnswering(): boolean {
    return this.#active?.heartbeat.isAnswering ?? false;
  }

  /** The broker has not answered for some time, for example because it saves a large data set. Messages wait for it. */
  get isSilent(): boolean {
    return this.#active?.heartbeat.isSilent ?? false;
  }

  /** Sends a message. It is lost while there is no link. */
  publish(message: BrokerMessage): void {
    const link = this.current;
    if (link === undefined) return;

    if (this.#replacement === undefined) link.publish(message);
    else this.#replacement.publish(link, message);
  }

  /** Connects. Rejects after `startTimeoutMs`, or when the broker refuses this node. */
  async open(): Promise<void> {
    const { clock } = this.#host;
    const { startTimeoutMs } = this.#timing;
    const deadlineMs = clock.monotonic() + startTimeoutMs;

    for (let attempt = 0; ; attempt++) {
      if (attempt > 0) await this.#pause(Math.min(this.#backoffMs(attempt), deadlineMs - clock.monotonic()));

      try {
        this.#lastAttempt = this.#connect();
        await this.#lastAttempt;
        return;
      } catch (error) {
        if (this.#closed.signal.aborted || isRefusal(error)) throw error;
        if (clock.monotonic() >= deadlineMs) {
          const message = `no ${this.#driver.engine} within ${startTimeoutMs} ms (timing.startTimeoutMs): ${plainReasonOf(error)}`;
          throw new SimurghError("engine_unreachable", message, { cause: error });
        }
        this.#logUnreachable(error);
      }
    }
  }

  /** Sends queued messages, for at most `stopTimeoutMs`, and closes the link. */
  async close(): Promise<void> {
    const link = this.current;
    this.#closed.abort();
    for (const message of this.#cancelReplacement()) link?.publish(message);
    this.#deactivate();

    const finished = link === undefined ? this.#lastAttempt : link.settled();
    // Both reject only when nothing is left to wait for.
    await settlesWithin(this.#host.clock, this.#timing.stopTimeoutMs, finished).catch(() => false);
    link?.destroy();
  }

  // ---- connecting

  /** One attempt. `previous`: the link that was lost. `spare`: a connected link, which is used instead of a new one. */
  async #connect(previous?: Link, spare?: Candidate<Link>): Promise<void> {
    const candidate = spare ?? (await this.#dial());
    const { link } = candidate;
    await prepareCandidate(candidate, () => this.#handler.prepare(link), this.#closed.signal);

    // `close` can be called between the end of the preparation and this line.
    if (this.#closed.signal.aborted) {
      link.destroy();
      return;
    }

    this.#activate(link);
    const unread = previous?.unread?.(link.messageBytesMax) ?? [];
    for (const message of unread) link.publish(message);
    this.#handler.onUp(link, previous !== undefined);
  }

  /** Connects to the broker, without subscribing. */
  async #dial(): Promise<Candidate<Link>> {
    if (this.#closed.signal.aborted) throw stoppedError();

    // The driver may call the handler before it has returned the link.
    let link: Link | undefined;
    const lost = new AbortController();
    const handler: BrokerLinkHandler = {
      onMessage: (name, data, isCopy) => this.#onMessage(link, name, data, isCopy),
      onRefused: (operation, reason) => this.#handler.onRefused(operation, reason),
      onLeaving: () => {
        this.#lastReplacement = this.#lastReplacement.then(() => this.#replaceLink(link));
      },
      onLost: (reason) => {
        lost.abort(new SimurghError("engine_unreachable", reason));
        if (link !== undefined) this.#drop(link, reason);
      },
    };

    const { clock, random, nodeName, logger } = this.#host;
    const timeoutMs = this.#timing.connectTimeoutMs;
    link = await this.#driver.connect({ handler, nodeName, timeoutMs, clock, random, logger });
    return { link, lost: lost.signal };
  }

  /** Tries until a link is ready or `close` is called. Unlike the start, it continues after a refusal. */
  async #reconnect(previous: Link, spare: Candidate<Link> | undefined): Promise<void> {
    const { clock } = this.#host;
    let triedAtMs = clock.monotonic();

    for (let attempt = 0; ; attempt++) {
      const connected = attempt === 0 ? spare : undefined;
      // Even the first attempt waits, so that nodes that lost the broker together do not reconnect together.
      // The time of a slow attempt counts as a pause: the broker may have returned meanwhile.
      const tookMs = clock.monotonic() - triedAtMs;
      if (connected === undefined) await this.#pause(Math.max(0, this.#backoffMs(attempt) - tookMs));
      triedAtMs = clock.monotonic();

      try {
        this.#lastAttempt = this.#connect(previous, connected);
        await this.#lastAttempt;
        return;
      } catch (error) {
        if (this.#closed.signal.aborted) return;
        this.#logUnreachable(error);
      }
    }
  }

  #backoffMs(attempt: number): number {
    return reconnectPauseMs(attempt, this.#host.random.fraction());
  }

  #pause(delayMs: number): Promise<void> {
    return pause(this.#host.clock, delayMs, this.#closed.signal);
  }

  #logUnreachable(error: unknown): void {
    this.#host.logger.warn(`${this.#driver.engine} unreachable`, {
      reason: reasonOf(error),
      fix: "check the server's address, and that it's running; the node keeps trying",
    });
  }

  // ---- the link in use

  #activate(link: Link): void {
    this.#deactivate();

    const handler = { onSilent: () => void this.#probe(link), onDead: () => this.#drop(link, "silent") };
    const heartbeat = new Heartbeat(link, this.#host.clock, handler, this.#timing.idlePeriodMs);
    this.#active = { link, heartbeat };
  }

  #deactivate(): void {
    this.#active?.heartbeat.stop();
    this.#active = undefined;
  }

  #onMessage(link: Link | undefined, name: string, data: Uint8Array, isCopy?: () => boolean): void {
    this.#active?.heartbeat.onMessage();

    if (this.#replacement !== undefined && link !== undefined) {
      if (!this.#replacement.shouldDeliver(link, name, data, isCopy?.() ?? false)) return;
    }
    this.#handler.onMessage(name, data, isCopy);
  }

  /** Replaces a silent link if the broker answers on another connection. A busy broker answers on neither. */
  async #probe(link: Link): Promise<void> {
    const isStillSilent = () => link === this.current && this.isSilent;
    this.#host.logger.warn(`${this.#driver.engine} does not answer, messages wait`, {
      broker: link.remote,
      fix: "check the server's load and the network",
    });

    while (isStillSilent()) {
      const beganAtMs = this.#host.clock.monotonic();
      const spare = await this.#dial().catch(() => undefined);
      const failedForMs = spare === undefined ? this.#host.clock.monotonic() - beganAtMs : 0;

      // A broker that has just recovered answers the ping only after the messages before it.
      await this.#pause(Math.max(0, pingPeriodMs - failedForMs));

      if (spare !== undefined && !spare.lost.aborted && isStillSilent()) this.#drop(link, "silent", spare);
      else spare?.link.destroy();
    }
  }

  /** Closes a link, and reconnects if it was the current one. */
  #drop(link: Link, reason: string, spare?: Candidate<Link>): void {
    link.destroy();
    if (link !== this.current) return;

    // Held messages are lost with the link, like those in its queue.
    this.#cancelReplacement();
    this.#deactivate();
    this.#handler.onDown(reason);
    void this.#reconnect(link, spare);
  }

  // ---- a server that stops

  async #replaceLink(old: Link | undefined): Promise<void> {
    if (old === undefined || old !== this.current) return;

    const { clock, logger } = this.#host;
    this.#replacement = new LinkReplacement(old, {
      clock,
      dial: () => this.#dial(),
      prepare: (link) => this.#handler.prepare(link),
      deliver: ({ name, data, isCopy = false }) => this.#handler.onMessage(name, data, () => isCopy),
      switchTo: (link) => {
        const fields = { from: old.remote, broker: link.remote };
        logger.info(`${this.#driver.engine} server stops, another one is used`, fields);
        this.#activate(link);
      },
    });

    await this.#replacement.run();
    this.#replacement = undefined;
  }

  /** Returns the messages that the replacement has held. */
  #cancelReplacement(): readonly BrokerMessage[] {
    const held = this.#replacement?.cancel() ?? [];
    this.#replacement = undefined;
    return held;
  }
}

function isRefusal(error: unknown): boolean {
  if (!(error instanceof SimurghError)) return false;
  return error.code === "engine_refused" || error.code === "engine_not_installed";
}
