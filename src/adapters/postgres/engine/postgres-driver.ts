import { randomBytes } from "node:crypto";
import type { Client } from "pg";
import type { Clock } from "../../../shared/clock.js";
import { connectError } from "../../../shared/connect-error.js";
import { SimurghError } from "../../../shared/errors.js";
import { resultWithin } from "../../../shared/settles-within.js";
import type { BrokerSettings } from "../../shared/broker-options.js";
import type { BrokerConnect, BrokerDriver } from "../../shared/driver.js";
import { clusterPrefix } from "../../shared/topic-names.js";
import type { PostgresAccess } from "../connection/access.js";
import { Dialer } from "../connection/dialer.js";
import { reportFinding } from "../connection/findings.js";
import { explain, hasCode, isWrongSetUp, sqlStates } from "../connection/postgres-errors.js";
import { installEngineSql } from "../install-sql.js";
import { type Exchanged, exchange, type Sender } from "./exchange.js";
import { listenIfPossible } from "./listen.js";
import { POLL_MS, PostgresLink } from "./postgres-link.js";

interface EngineDatabase extends PostgresAccess {
  readonly schema: string;
  readonly createTables: boolean;
}

export class PostgresDriver implements BrokerDriver {
  readonly engine = "postgres";
  readonly separator = ":";

  readonly #dialer: Dialer;
  readonly #sender: Sender;
  readonly #interestTimeoutMs: number;
  readonly #quietPollMsMax: number;
  readonly #createTables: boolean;
  #hasConnected = false;
  /** Whether the last link has received notifications. */
  #isListening = false;

  constructor({ url, client, schema, createTables }: EngineDatabase, settings: BrokerSettings) {
    // The heartbeat limits the statements. Unlike a timer, it allows for the time in which this process is blocked.
    // In pipeline mode, `pg` would refuse the query of an exchange.
    this.#dialer = new Dialer({ url, client: { ...client, query_timeout: 0, pipeline: false } }, "engine");
    this.#sender = {
      schema,
      cluster: clusterPrefix(settings, this.separator),
      id: randomBytes(8).toString("hex"),
    };
    this.#interestTimeoutMs = settings.timing.interestTimeoutMs;
    this.#quietPollMsMax = settings.timing.idlePeriodMs > 0 ? POLL_MS.idle : POLL_MS.quiet;
    this.#createTables = createTables;
  }

  async connect(request: BrokerConnect): Promise<PostgresLink> {
    const closed = new AbortController();

    try {
      return await this.#open(request, closed);
    } catch (cause) {
      closed.abort();
      if (cause instanceof SimurghError) throw cause;

      const isRefused = isWrongSetUp(cause) || hasCode(sqlStates.missing, cause);
      throw connectError(cause, isRefused, explain(cause, this.#sender.schema));
    }
  }

  async #open(request: BrokerConnect, closed: AbortController): Promise<PostgresLink> {
    const { clock, timeoutMs } = request;
    const dialOther = () => this.#dialer.dial(closed.signal);

    const { client, first } = await resultWithin(clock, timeoutMs, this.#logIn(closed.signal, clock));
    const obstacle = await resultWithin(
      clock,
      timeoutMs,
      listenIfPossible(client, dialOther, clock, this.#isListening),
    );

    if (this.#hasConnected) reportFinding(this.#dialer.access, "back");
    this.#hasConnected = true;

    const isListening = obstacle === undefined;
    this.#isListening = isListening;
    if (!isListening)
      request.logger?.warn("postgres engine polls for messages", {
        ...obstacle,
        everyMs: this.#quietPollMsMax,
      });

    const times = { interestTimeoutMs: this.#interestTimeoutMs, quietPollMsMax: this.#quietPollMsMax };
    return new PostgresLink({ client, sender: this.#sender, isListening, first, closed, ...times }, request);
  }

  async #logIn(closed: AbortSignal, clock: Clock): Promise<{ client: Client; first: Exchanged }> {
    const client = await this.#dialer.dialFirst(closed, clock);
    return { client, first: await this.#greet(client) };
  }

  #greet(client: Client): Promise<Exchanged> {
    // The empty batch shows that this server takes writes.
    const greet = () => exchange(client, this.#sender, Buffer.alloc(0), undefined);
    return greet().catch(async (cause: unknown) => {
      // Later, missing tables mean that a restore is running.
      const mayInstall = this.#createTables && !this.#hasConnected;
      if (!mayInstall || !hasCode(sqlStates.missing, cause)) throw cause;

      await client.query(
        `set transaction isolation level read committed; ${installEngineSql(this.#sender.schema)}`,
      );
      return greet();
    });
  }
}
