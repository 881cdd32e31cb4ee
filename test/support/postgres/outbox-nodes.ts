import pg from "pg";
import { channel, type EndpointOptions, socket } from "simurgh";
import { type OutboxRelay, postgres } from "simurgh/postgres";
import { afterEach } from "vitest";
import { useEndpoints } from "../channels/endpoints.js";
import { until } from "../wait.js";
import { createDatabase, type PostgresServer, type TestDatabase } from "./postgres.js";

const room = channel<{ new_msg: object; typing: object }>()
  .history("new_msg")
  .join(() => {});

/** Rooms keep `new_msg`, and do not keep `typing`. */
export const outboxSockets = { "/socket": socket().channel("room:*", room) };

/** Databases, connections and nodes with an outbox, which end after each test. Call it within `describe`. */
export function useOutboxNodes() {
  const ends: (() => unknown)[] = [];
  afterEach(async () => {
    for (const end of ends.splice(0).reverse()) await end();
  });
  // Hooks run in reverse order, so the nodes stop before their database is dropped.
  const startEndpoint = useEndpoints();

  async function newDatabase(server?: PostgresServer, sql?: string): Promise<TestDatabase> {
    const database = await createDatabase(server, sql);
    ends.push(database.end);
    return database;
  }

  async function newSession(url: string): Promise<pg.Client> {
    const client = new pg.Client(url);
    await client.connect();
    ends.push(() => client.end());
    return client;
  }

  /** Starts a node. `received`: the payloads of `room:1`, from the start. `lines`: its log, as JSON. */
  async function startNode(url: string, options: Partial<EndpointOptions> = {}) {
    const lines: string[] = [];
    const write = (message: string, fields?: object) =>
      void lines.push(JSON.stringify({ message, ...fields }));
    const logger = { debug: () => {}, info: write, warn: write, error: write };

    // The relay starts after the subscription, which would miss the messages that already wait.
    const relay = postgres({ url });
    let startRelay = async (): Promise<void> => {};
    const outbox: OutboxRelay = {
      start: async (host) => {
        startRelay = () => relay.start(host);
      },
      stop: () => relay.stop(),
      stats: undefined,
    };
    const { endpoint, port } = await startEndpoint({ sockets: outboxSockets, outbox, logger, ...options });

    const received: Record<string, unknown>[] = [];
    endpoint.subscribe("room:1", ({ payload }) => void received.push(Object(payload)));
    await endpoint.history("room:1");
    await startRelay();

    return {
      endpoint,
      port,
      received,
      lines,
      numbers: () => received.flatMap(({ n }) => n ?? []),
      untilLogged: (text: string) =>
        until(() => lines.some((line) => line.includes(text)), `the log has ${text}`),
    };
  }

  return { ends, newDatabase, newSession, startNode };
}
