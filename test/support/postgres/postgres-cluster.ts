import pg from "pg";
import { onTestFinished } from "vitest";
import type { PostgresEngineOptions } from "../../../src/postgres.js";
import { type EngineNode, startEngineNode } from "../engines/engine-node.js";
import { until } from "../wait.js";
import { engineAt, startPostgresBroker, urlAt } from "./postgres-broker.js";

export const TOPIC = "room:1";

/** Without pings and announcements, only a notification or a poll brings a message. */
export const atRest = { timing: { idlePeriodMs: 600_000, announcePeriodMs: 600_000 } };

/** A server for one test, with nodes that have only the engine, and have subscribed to `TOPIC`. */
export async function startCluster(settings: readonly string[] = []) {
  const server = await startPostgresBroker(settings);
  onTestFinished(() => server.end());
  let nodes = 0;

  async function startNode(options: PostgresEngineOptions = {}): Promise<EngineNode> {
    const node = await startEngineNode(`n${++nodes}@test`, engineAt(server.port, options));
    await node.adapter.subscribe(TOPIC);
    return node;
  }

  /** A session of the application, which has run `sql`. */
  async function openSession(sql = ""): Promise<pg.Client> {
    const client = new pg.Client(urlAt(server.port));
    // A test may stop the server.
    client.on("error", () => {});
    await client.connect();
    onTestFinished(() => client.end());

    await client.query(sql);
    return client;
  }

  const admin = await openSession();
  const select = async (expression: string) =>
    Number((await admin.query(`select (${expression}) as n`)).rows[0].n);
  return { server, admin, startNode, openSession, select };
}

export async function send(from: EngineNode, to: EngineNode, text: string): Promise<void> {
  from.say(TOPIC, text);
  await until(() => to.texts(TOPIC).includes(text), `${to.name} receives ${text}`);
}

export function allSent(node: EngineNode): Promise<unknown> {
  return until(() => node.stat("queued_bytes") === 0, `the database has the messages of ${node.name}`);
}
