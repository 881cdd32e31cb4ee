/** The stores that outlive their nodes, on real servers, and their whole content as text. */

import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { connect } from "@nats-io/transport-node";
import { createClient, RESP_TYPES } from "redis";
import type { PubSubAdapter, Store } from "simurgh";
import { startRedis } from "../brokers/brokers.js";
import { askJetStream, startJetStream } from "../brokers/jetstream.js";
import { createDatabase, dumpDatabase, psql } from "../postgres/postgres.js";
import { runSimurgh } from "../program.js";
import type { Release } from "../releases/releases.js";
import { requireServer, type ServerName } from "../servers.js";

/** An empty store. */
export interface StoreServer {
  readonly address: string;
  dump(): Promise<string>;
  /** Loads a dump as if this server had written it a moment ago: nothing has expired, and the server has not restarted. */
  restore(dump: string): Promise<void>;
  end(): Promise<void>;
}

export interface LastingStore {
  readonly name: string;
  /** The name of its dump in `test/released`. */
  readonly file: string;
  /** Where a command finds its address. */
  readonly variable: string;
  readonly keepsHistory: boolean;
  /** The program that it needs. */
  readonly program?: ServerName;
  start(): Promise<StoreServer>;
  open(release: Release, address: string): Store;
  /** The engine on the same server. */
  engine?(release: Release, address: string): PubSubAdapter;
}

/** Runs `simurgh …` on a store, and resolves with its output. Rejects if the command fails. */
export async function runOn(
  { name, variable }: LastingStore,
  address: string,
  args: readonly string[],
  input?: string,
): Promise<string> {
  const { code, stdout, stderr } = await runSimurgh(
    [...args, "--store", name],
    { [variable]: address },
    input,
  );
  if (code !== 0) throw new Error(`simurgh ${args.join(" ")} has failed in ${name}: ${stderr}`);
  return stdout;
}

/** How long the entries in the log of a room stay after a restore. */
const logMs = 150_000;

const toJson = (value: unknown) => `${JSON.stringify(value, undefined, 2)}\n`;

/** Bytes in a dump: text where that loses nothing. */
type Bytes = string | { readonly base64: string };

function encode(bytes: Buffer): Bytes {
  const text = bytes.toString();
  return Buffer.from(text).equals(bytes) ? text : { base64: bytes.toString("base64") };
}

function decode(bytes: Bytes): Buffer {
  return typeof bytes === "string" ? Buffer.from(bytes) : Buffer.from(bytes.base64, "base64");
}

function replaceIn(bytes: Buffer, pattern: string, replacement: string): Buffer {
  return Buffer.from(bytes.toString("latin1").replaceAll(pattern, replacement), "latin1");
}

export async function startFolder(): Promise<StoreServer> {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-store-"));

  return {
    address: folder,

    async dump() {
      const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).sort();
      const files = paths.filter((path) => statSync(join(folder, path)).isFile());
      return toJson(
        Object.fromEntries(files.map((path) => [path, readFileSync(join(folder, path), "utf8")])),
      );
    },

    async restore(dump) {
      for (const [path, text] of Object.entries<string>(JSON.parse(dump))) {
        mkdirSync(dirname(join(folder, path)), { recursive: true });
        writeFileSync(join(folder, path), text);
      }
    },

    end: async () => rmSync(folder, { recursive: true }),
  };
}

async function startDatabase(): Promise<StoreServer> {
  const { url, end } = await createDatabase(undefined, "");
  const renewal = `update simurgh.room_log set expires_at = now() + interval '${logMs} ms';
    update simurgh.topics set store_epoch = simurgh.current_epoch();`;

  return { address: url, dump: () => dumpDatabase(url), restore: (dump) => psql(url, dump + renewal), end };
}

interface RedisDump {
  readonly runId: string;
  /** The commands that write all keys. */
  readonly commands: readonly (readonly Bytes[])[];
}

async function startRedisServer(): Promise<StoreServer> {
  const server = await startRedis(requireServer("redis-server"));
  const address = `redis://127.0.0.1:${server.port}`;
  const client = await createClient({ url: address, RESP: 2 }).connect();
  const runId = /^run_id:(\w+)/m.exec(await client.info("server"))?.[1] ?? "";

  const send = <Reply = Buffer[]>(...words: (string | Buffer)[]) =>
    client.sendCommand<Reply>(words, { typeMapping: { [RESP_TYPES.BLOB_STRING]: Buffer } });

  async function commandsOf(key: string): Promise<Bytes[][]> {
    const type = await client.type(key);
    if (type === "string") return [["SET", key, encode(await send<Buffer>("GET", key))]];
    if (type === "hash") return [["HSET", key, ...(await send("HGETALL", key)).map(encode)]];

    if (type === "zset") {
      const members = await client.zRangeWithScores(key, 0, -1);
      return members.map(({ score, value }) => ["ZADD", key, String(score), value]);
    }

    if (type !== "stream") throw new Error(`a dump cannot hold ${key}, which is a ${type}`);
    const entries = await send<[id: Buffer, fields: Buffer[]][]>("XRANGE", key, "-", "+");
    return entries.map(([id, fields]) => ["XADD", key, ...[id, ...fields].map(encode)]);
  }

  /** An entry in the log of a room begins with the time at which it expires. */
  function renew(key: Bytes | undefined, word: Bytes): Buffer {
    const isOfLog = String(key).includes(":rooms:log:");
    return decode(isOfLog ? String(word).replace(/^\d+ /, `${Date.now() + logMs} `) : word);
  }

  return {
    address,

    async dump() {
      const commands: Bytes[][] = [];

      for (const key of (await client.keys("*")).sort()) {
        commands.push(...(await commandsOf(key)));
        const ttlMs = await client.pTTL(key);
        if (ttlMs > 0) commands.push(["PEXPIRE", key, String(ttlMs)]);
      }
      return toJson({ runId, commands } satisfies RedisDump);
    },

    async restore(dump) {
      const stored: RedisDump = JSON.parse(dump);

      for (const words of stored.commands) {
        await send(...words.map((word) => replaceIn(renew(words[1], word), stored.runId, runId)));
      }
    },

    async end() {
      client.destroy();
      await server.end();
    },
  };
}

interface StreamDump {
  readonly config: { readonly name: string };
  readonly messages: { readonly sequence: number; readonly subject: string; readonly data: Bytes }[];
}

interface StreamInfo {
  readonly config: StreamDump["config"];
  readonly state: { readonly last_seq: number; readonly deleted?: number[]; readonly first_seq: number };
}

/** An overdue marker is filed under the minute of the server's clock. No node would find it on a machine whose date is earlier. */
function subjectWithoutDate(subject: string, data: Bytes): string {
  const [, base] = /^(.*\.store\.due)\.\d+$/.exec(subject) ?? [];
  if (base === undefined) return subject;

  const { dueAtMs } = JSON.parse(decode(data).toString());
  return `${base}.${Math.floor(dueAtMs / 60_000)}`;
}

async function startNatsServer(): Promise<StoreServer> {
  const server = await startJetStream(requireServer("nats-server"));
  const address = `127.0.0.1:${server.port}`;
  const connection = await connect({ servers: address });
  const serverId = connection.info?.server_id ?? "";

  async function dumpStream(name: string): Promise<StreamDump> {
    const { config, state } = await askJetStream<StreamInfo>(server, `STREAM.INFO.${name}`, {
      deleted_details: true,
    });
    const messages: StreamDump["messages"] = [];

    for (let sequence = Math.max(state.first_seq, 1); sequence <= state.last_seq; sequence++) {
      if (state.deleted?.includes(sequence)) continue;

      type Answer = { message: { subject: string; data?: string } };
      const { message } = await askJetStream<Answer>(server, `STREAM.MSG.GET.${name}`, { seq: sequence });
      messages.push({
        sequence,
        subject: message.subject,
        data: encode(Buffer.from(message.data ?? "", "base64")),
      });
    }
    return { config, messages };
  }

  /** Messages refer to each other by their sequences, so each sequence between them is used up by one that is deleted. */
  async function restoreStream({ config, messages }: StreamDump, storedServerId: string): Promise<void> {
    await askJetStream(server, `STREAM.CREATE.${config.name}`, config);
    let next = 1;

    for (const { sequence, subject, data } of messages) {
      for (; next < sequence; next++) {
        await connection.request(`${subject}.filler`, "", { timeout: 10_000 });
        await askJetStream(server, `STREAM.MSG.DELETE.${config.name}`, { seq: next, no_erase: true });
      }

      const bytes = replaceIn(decode(data), storedServerId, serverId);
      await connection.request(subjectWithoutDate(subject, data), bytes, { timeout: 10_000 });
      next++;
    }
  }

  return {
    address,

    async dump() {
      const { streams: names } = await askJetStream<{ streams: string[] }>(server, "STREAM.NAMES");
      return toJson({ serverId, streams: await Promise.all(names.sort().map(dumpStream)) });
    },

    async restore(dump) {
      const stored: { serverId: string; streams: StreamDump[] } = JSON.parse(dump);
      for (const stream of stored.streams) await restoreStream(stream, stored.serverId);
    },

    async end() {
      await connection.close();
      await server.end();
    },
  };
}

export const lastingStores: readonly LastingStore[] = [
  {
    name: "files",
    file: "files.json",
    variable: "SIMURGH_STORE_FOLDER",
    keepsHistory: false,
    start: startFolder,
    open: (release, folder) => release.fileStore({ folder }),
  },
  {
    name: "postgres",
    file: "postgres.sql",
    variable: "DATABASE_URL",
    keepsHistory: true,
    program: "pg_ctlcluster",
    start: startDatabase,
    open: (release, url) => release.postgresStore({ url }),
    engine: (release, url) => release.postgresEngine({ url }),
  },
  {
    name: "redis",
    file: "redis.json",
    variable: "REDIS_URL",
    keepsHistory: true,
    program: "redis-server",
    start: startRedisServer,
    open: (release, url) => release.redisStore({ url }),
    engine: (release, url) => release.redis({ url }),
  },
  {
    name: "nats",
    file: "nats.json",
    variable: "NATS_URL",
    keepsHistory: true,
    program: "nats-server",
    start: startNatsServer,
    open: (release, servers) => release.natsStore({ servers }),
    engine: (release, servers) => release.nats({ servers }),
  },
];
