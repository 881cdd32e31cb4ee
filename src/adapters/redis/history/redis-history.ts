import { createEpoch } from "../../../history/create-epoch.js";
import { StreamHistory } from "../../../history/stored/stream-history.js";
import { decodeEntry, type StreamLink } from "../../../history/stored/stream-link.js";
import { defaultLimits } from "../../../options/history-limits.js";
import type { Cancel } from "../../../shared/clock.js";
import { answered, connectError, reasonOf } from "../../../shared/connect-error.js";
import type { BrokerSettings } from "../../shared/broker-options.js";
import type { BrokerDriver, HistoryRequest } from "../../shared/driver.js";
import { ReconnectingLink } from "../../shared/reconnecting/reconnecting-link.js";
import { clusterPrefix, topicNames } from "../../shared/topic-names.js";
import { isNotPermitted, isRefusedCommand } from "../connection/redis-errors.js";
import type { RedisLink } from "../connection/redis-link.js";
import { ServerEpoch } from "../connection/server-epoch.js";
import { StreamScript } from "./stream-script.js";

/** The keys of a cluster's history. */
export function historyNames(settings: BrokerSettings) {
  const prefix = `${clusterPrefix(settings, ":")}:history`;
  return {
    prefix,
    serverEpochKey: `${prefix}.era`,
    claimedKey: `${prefix}.claimed`,
    nameOf: topicNames(prefix, ":"),
  };
}

/** With the prefix as their hash tag, one server of a Redis Cluster has all keys of the history, as it has those of the rooms. */
export function withHashTag(settings: BrokerSettings): BrokerSettings {
  return { ...settings, prefix: `{${settings.prefix}}` };
}

/** The history of a cluster in one Redis server, which also sends new messages to the nodes. */
export class RedisHistory extends StreamHistory {
  isMarkedAsClaimed = false;
  readonly #request: HistoryRequest;
  readonly #script: StreamScript;
  readonly #serverEpoch: ServerEpoch;
  /** The Redis channel of a reserved topic. Subscribing to it tests the permissions. */
  readonly #probeChannel: string;
  readonly #connection: ReconnectingLink<RedisLink>;
  readonly #streamLinks = new WeakMap<RedisLink, StreamLink>();
  readonly #cancelEpochCheck: Cancel;

  constructor(driver: BrokerDriver<RedisLink>, request: HistoryRequest) {
    const { host, settings, listener } = request;
    const { clock, logger, random } = host;
    const { prefix, serverEpochKey, nameOf } = historyNames(settings);
    const limits = { ...defaultLimits, ...request.limits };
    super({ server: "Redis", clock, random, listener, limits, sizes: settings.limits, nameOf });

    this.#request = request;
    this.#probeChannel = nameOf("phx_probe");
    this.#serverEpoch = new ServerEpoch({
      key: serverEpochKey,
      clock,
      createName: () => createEpoch(random),
      idlePeriodMs: settings.timing.idlePeriodMs,
    });
    this.#script = new StreamScript({
      prefix,
      serverEpochKey,
      limits,
      createEpoch: () => createEpoch(random),
    });

    this.#connection = new ReconnectingLink(driver, host, settings.timing, {
      prepare: (link) => answered(clock, settings.timing.connectTimeoutMs, this.#prepare(link)),
      onMessage: (name, data) => this.streams.get(name)?.receive(decodeEntry(data)),
      onRefused: (operation, reason) => this.onRefused(operation, reason),
      onUp: (link) => {
        void this.#checkEviction(link);
        this.connectStreams();
      },
      onDown: (reason) =>
        logger.warn("redis connection of the history lost, pushes wait", {
          reason,
          fix: "check Redis and the network; the node reconnects automatically",
        }),
    });
    this.#cancelEpochCheck = this.#serverEpoch.whenCheckIsDue(() => void this.#checkEpoch());
  }

  /** Connects. Rejects with `engine_refused` or `engine_unreachable`. */
  async start(): Promise<void> {
    try {
      await this.#connection.open();
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  protected get link(): StreamLink | undefined {
    const current = this.#connection.current;
    return current && this.#streamLinks.get(current);
  }

  protected onRefused(operation: string, reason: string): void {
    this.#request.host.logger.error("redis refused an operation of the history", { operation, reason });
  }

  /** Waits until Redis has confirmed what was sent, for at most `stopTimeoutMs`. */
  protected async disconnect(): Promise<void> {
    this.#cancelEpochCheck();
    await this.#connection.close();
  }

  #streamLinkOf(link: RedisLink): StreamLink {
    return {
      follow: (stream) => link.subscribeOrReject([stream]),
      unfollow: (stream) => link.unsubscribe(stream),
      read: (stream, after = 0) => this.#script.read(link, stream, after),
      append: async (stream, id, data) => {
        const confirmation = await this.#script.append(link, stream, id, data);
        this.#serverEpoch.onConfirmed();
        return confirmation;
      },
      isRefusal: isRefusedCommand,
      lose: (reason) => link.lose(reason),
    };
  }

  async #prepare(link: RedisLink): Promise<void> {
    this.#streamLinks.set(link, this.#streamLinkOf(link));
    await this.#script.load(link);
    await this.#tryChannel(link);
    this.isMarkedAsClaimed =
      (await link.command(["EXISTS", historyNames(this.#request.settings).claimedKey])) === 1;
    if (await this.#serverEpoch.checkNewLink(link)) this.#logNewEpoch();
  }

  /** Rejects with `engine_refused` if the user may not subscribe. Since Redis 7, a new user has no channels. */
  async #tryChannel(link: RedisLink): Promise<void> {
    try {
      await link.subscribeOrReject([this.#probeChannel]);
      link.unsubscribe(this.#probeChannel);
    } catch (error) {
      if (!isNotPermitted(error)) throw error;

      const fix = `allow this user the channels ${this.#request.settings.prefix}:*`;
      throw connectError(error, true, `${reasonOf(error)}; ${fix}`);
    }
  }

  async #checkEpoch(): Promise<void> {
    const link = this.#connection.current;
    if (link === undefined) return;

    try {
      if (!(await this.#serverEpoch.checkAgain(link))) return;
      this.#logNewEpoch();
      this.connectStreams();
    } catch (error) {
      if (isRefusedCommand(error)) this.onRefused("check for a restart", reasonOf(error));
      else link.lose(reasonOf(error));
    }
  }

  #logNewEpoch(): void {
    this.#request.host.logger.warn("redis may have lost messages of the history, clients are told");
  }

  async #checkEviction(link: RedisLink): Promise<void> {
    const { logger } = this.#request.host;
    const memory = await link.command(["INFO", "memory"]).catch(() => "");
    const policy = /^maxmemory_policy:(\S+)/m.exec(String(memory))?.[1];

    const fix = "set maxmemory-policy to noeviction";
    if (policy === undefined) logger.info("the eviction policy of redis is unknown", { fix });
    else if (policy !== "noeviction")
      logger.warn("redis can evict the history of topics, clients are told", { policy, fix });
  }
}
