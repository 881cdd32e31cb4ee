import { randomBytes } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { Clock } from "../../../contracts/clock.js";
import type { Logger } from "../../../contracts/logger.js";
import { reasonOf } from "../../servers/connect-error.js";
import type { BrokerDriver } from "../../servers/driver.js";
import { ServerConnection } from "../../servers/server-connection.js";
import { requireKnownFormat, STORE_FORMAT, unusable } from "../../servers/store-errors.js";
import { loadNats } from "../connection/nats-driver.js";
import type { NatsLink } from "../connection/nats-link.js";
import { type Client, callApi, jetStreamCodes, NANOSECONDS_PER_MS, Stream, unlessCode } from "./stream.js";

/** The copies of a new stream in a cluster. */
const REPLICAS = 3;

const OPEN_ATTEMPTS = 3;

/** A cluster refuses the name of a new stream a moment before its servers can describe the stream. */
const NEW_STREAM = { attempts: 25, pauseMs: 100 };

export interface NatsSettings {
  readonly driver: BrokerDriver<NatsLink>;
  readonly prefix: string;
}

/** What the store asks of one of its streams. */
export interface StreamNeeds {
  readonly kind: string;
  /** Undefined: messages stay. */
  readonly maxAgeMs?: number;
  /** Whether each message replaces the one before in its subject. */
  readonly keepsOnlyLast?: boolean;
}

export interface OpenStream<Head> {
  readonly stream: Stream<Head>;
  /** Equal on all nodes that use this stream. */
  readonly id: string;
  /** Changes when the stream may have lost messages. */
  readonly epoch: string;
  readonly dataLossRisk: string | undefined;
}

/** Opens a stream, and creates it if it is missing. */
export type StreamOpener = <Head>(needs: StreamNeeds) => Promise<OpenStream<Head>>;

interface StreamConfig {
  readonly name: string;
  readonly description?: string;
  readonly storage: string;
  readonly retention: string;
  readonly num_replicas: number;
  readonly max_age: number;
  readonly max_msgs_per_subject: number;
  readonly max_msgs?: number;
  readonly max_bytes?: number;
  readonly discard?: string;
  readonly persist_mode?: string;
}

const descriptionPattern = /^Simurgh, format (\d+), store (\w+), epoch (\w+)$/;

const randomId = () => randomBytes(8).toString("hex");

/** Connects when a request needs it. Each new link gets its own `Parts`, so nothing that was learned of a server outlives the link. */
export function connectJetStream<Parts extends object>(
  { driver, prefix }: NatsSettings,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  prepare: (open: StreamOpener) => Promise<Parts>,
): ServerConnection<Parts & { destroy(): void }> {
  const streams = new Streams(prefix, logger);

  return new ServerConnection(
    {
      async connect(request) {
        const link = await driver.connect(request);

        try {
          const client = await clientOf(link);
          const parts = await prepare((needs) => streams.open(client, needs));
          return { ...parts, destroy: () => link.destroy() };
        } catch (cause) {
          link.destroy();
          if (!/no responders.*\$JS\.API/.test(reasonOf(cause))) throw cause;
          throw unusable(
            "nats",
            "JetStream does not answer; start the server with --jetstream, and enable it for the account",
          );
        }
      },
      isHarmless: (cause) => cause instanceof RangeError,
    },
    clock,
  );
}

async function clientOf({ connection }: NatsLink): Promise<Client> {
  const version = connection.info?.version ?? "";
  const [major = 0, minor = 0] = version.split(".").map(Number);
  if (major < 2 || (major === 2 && minor < 9))
    throw unusable("nats", `the server has version ${version}; upgrade it to 2.9 or later`);

  const { headers, createInbox } = await loadNats();
  // The library keeps the options of a connection, but its types do not say so.
  const { inboxPrefix } = Object(Reflect.get(connection, "options"));
  return {
    connection,
    isVersion2_9: major === 2 && minor === 9,
    createHeaders: () => headers(),
    createInbox: () => createInbox(inboxPrefix),
  };
}

/** Creates and checks the streams of one store. */
class Streams {
  readonly #prefix: string;
  readonly #logger: Logger;
  /** The id of the first stream. If it is lost, this node creates it with the same id, so that new nodes agree with running ones. */
  #id: string | undefined = undefined;

  constructor(prefix: string, logger: Logger) {
    this.#prefix = prefix;
    this.#logger = logger;
  }

  async open<Head>(client: Client, needs: StreamNeeds): Promise<OpenStream<Head>> {
    const name = `${this.#prefix.replaceAll(".", "+")}_${needs.kind}`;
    const base = `${this.#prefix}.store.${needs.kind}`;
    const wanted = {
      name,
      description: `Simurgh, format ${STORE_FORMAT}, store ${this.#id ?? randomId()}, epoch ${randomId()}`,
      subjects: [`${base}.>`],
      storage: "file",
      retention: "limits",
      num_replicas: REPLICAS,
      max_age: (needs.maxAgeMs ?? 0) * NANOSECONDS_PER_MS,
      max_msgs_per_subject: needs.keepsOnlyLast ? 1 : -1,
    };
    const config = await findOrCreatePatiently(client, wanted);

    const [, format, id, epoch] = descriptionPattern.exec(config.description ?? "") ?? [];
    if (id === undefined)
      throw unusable("nats", `the stream ${name} is not from Simurgh; choose another prefix`);
    requireKnownFormat("nats", Number(format));
    await requireSettings(client, config, wanted);

    // A single server gets a new id at each start.
    const { info } = client.connection;
    const isSingleServer = info?.jetstream === true && !info.cluster && config.num_replicas === 1;
    if (isSingleServer && this.#id === undefined) {
      const fix = "use three servers, or set sync_interval to always";
      this.#logger.warn("a single NATS server can lose answered writes when its machine fails", { fix });
    }
    this.#id ??= id;

    return {
      stream: new Stream(client, name, base, config.num_replicas > 1),
      id,
      epoch: `${epoch}${isSingleServer ? info.server_id : ""}`,
      dataLossRisk: dataLossRiskOf(config, isSingleServer),
    };
  }
}

/** If several nodes create a stream at the same moment, as at the first start, a cluster may leave one of them without an answer. */
async function findOrCreatePatiently(client: Client, wanted: StreamConfig): Promise<StreamConfig> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await findOrCreate(client, wanted);
    } catch (cause) {
      if (Object(cause).name !== "TimeoutError" || attempt === OPEN_ATTEMPTS) throw cause;
    }
  }
}

async function findOrCreate(client: Client, wanted: StreamConfig): Promise<StreamConfig> {
  const call = async (action: string, body?: StreamConfig) =>
    (await callApi<{ config: StreamConfig }>(client, `STREAM.${action}.${wanted.name}`, body)).config;

  const find = () => unlessCode(jetStreamCodes.noStream, call("INFO"));

  const found = await find();
  if (found !== undefined) return found;

  const create = async () =>
    (await unlessCode(jetStreamCodes.notClustered, call("CREATE", wanted))) ??
    call("CREATE", { ...wanted, num_replicas: 1 });
  const created = await unlessCode(jetStreamCodes.nameInUse, create());
  if (created !== undefined) return created;

  // Another node was faster.
  for (let attempt = 1; attempt < NEW_STREAM.attempts; attempt++) {
    const ofOtherNode = await find();
    if (ofOtherNode !== undefined) return ofOtherNode;
    await pause(NEW_STREAM.pauseMs);
  }
  return call("INFO");
}

/** An operator can edit a stream. More replicas are welcome, but no limit may drop what the store needs. */
async function requireSettings(client: Client, config: StreamConfig, wanted: StreamConfig): Promise<void> {
  const hasSizeLimit = (config.max_msgs ?? -1) > 0 || (config.max_bytes ?? -1) > 0;
  const faults = [
    config.retention !== wanted.retention && "retention to limits",
    config.max_msgs_per_subject !== wanted.max_msgs_per_subject &&
      `max_msgs_per_subject to ${wanted.max_msgs_per_subject}`,
    wanted.max_age === 0 && config.max_age > 0 && "max_age to 0",
    hasSizeLimit && config.discard !== "new" && "discard to new",
  ].filter(Boolean);
  if (faults.length > 0)
    throw unusable("nats", `the stream ${config.name} would drop data; set ${faults.join(", ")}`);

  const expiresTooEarly = config.max_age > 0 && config.max_age < wanted.max_age;
  if (expiresTooEarly)
    await callApi(client, `STREAM.UPDATE.${config.name}`, { ...config, max_age: wanted.max_age });
}

function dataLossRiskOf(config: StreamConfig, isSingleServer: boolean): string | undefined {
  if (config.storage !== "file") return `the stream ${config.name} is in memory; create it with file storage`;
  if (config.persist_mode === "async")
    return `the stream ${config.name} answers before it writes; create it without persist_mode`;
  if (config.num_replicas > 1 || isSingleServer) return undefined;
  return `the stream ${config.name} is on one server, whose restarts this node cannot see; give it ${REPLICAS} replicas`;
}
