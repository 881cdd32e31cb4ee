/** The rows that measure the CPU time of a node. Their clients run in this process, so they don't count. */

import { BenchProcess } from "../process.js";
import { Client } from "../rooms/actions/client.js";
import { until } from "../support/until.js";
import type { Row, Trial } from "./row.js";

const API_KEY = "the-key-of-a-bench-is-no-secret";

const JOINS_AT_ONCE = 50;
const MEMBERS = 300;

/** About 540 KB. */
const BOARD = "board:5480";

/** One round of one case. Resolves with the node's CPU microseconds for one piece of work. */
type Case = () => Promise<number>;

async function repeat(times: number, work: () => Promise<unknown>): Promise<void> {
  for (let time = 0; time < times; time++) await work();
}

interface Ports {
  readonly port: number;
  readonly healthPort: number;
}

class Node {
  readonly process: BenchProcess;
  readonly #ports: Ports;
  readonly #clients: Client[] = [];

  private constructor(process: BenchProcess, ports: Ports) {
    this.process = process;
    this.#ports = ports;
  }

  static async start(folder: string): Promise<Node> {
    const process = new BenchProcess("./costs/node.js", undefined, [folder, API_KEY]);
    return new Node(process, await process.ask<Ports>({ ask: "ports" }));
  }

  async join(topic: string): Promise<Client> {
    const client = await Client.join(this.#ports.port, topic);
    this.#clients.push(client);
    return client;
  }

  async readState(topic: string): Promise<void> {
    const url = `http://127.0.0.1:${this.#ports.healthPort}/api/state/${topic}`;
    const response = await fetch(url, { headers: { authorization: `Bearer ${API_KEY}` } });

    await response.arrayBuffer();
    if (!response.ok) throw new Error(`${url} has answered ${response.status}`);
  }

  async joinMany(topic: string, count: number): Promise<Client[]> {
    const clients: Client[] = [];

    while (clients.length < count) {
      const length = Math.min(JOINS_AT_ONCE, count - clients.length);
      clients.push(...(await Promise.all(Array.from({ length }, () => this.join(topic)))));
    }
    return clients;
  }

  /** The CPU microseconds that the node takes during `work`. */
  async microsOf(work: () => Promise<unknown>): Promise<number> {
    const beforeS = await this.process.ask<number>({ ask: "cpu" });
    await work();

    return ((await this.process.ask<number>({ ask: "cpu" })) - beforeS) * 1e6;
  }

  repeating(times: number, work: () => Promise<unknown>): Case {
    return async () => (await this.microsOf(() => repeat(times, work))) / times;
  }

  async stop(): Promise<void> {
    for (const client of this.#clients) client.close();
    await this.process.stop();
  }
}

function nodeRow(
  { name, title, aim }: Pick<Row, "name" | "title" | "aim">,
  casesOf: (node: Node) => Promise<readonly [base: Case, grown: Case]>,
): Row {
  async function prepare(folder: string): Promise<Trial> {
    const node = await Node.start(folder);
    const [base, grown] = await casesOf(node);

    let rounds = 0;

    // The case that follows a pause finds cold caches, so the order alternates.
    async function round(): ReturnType<Trial["round"]> {
      if (rounds++ % 2 === 0) return { base: await base(), grown: await grown() };
      return { grown: await grown(), base: await base() };
    }
    return { round, stop: () => node.stop() };
  }

  return { name, title, aim, unit: "µs", warmUpRounds: 2, rounds: 8, prepare };
}

/** A cold node's high fixed cost would hide the growth, so the cheap case warms it up. */
async function counting(node: Node, small: Client, large: Client): Promise<[Case, Case]> {
  const count = (client: Client) => () => client.push("count", {});
  await repeat(3_000, count(small));

  return [node.repeating(100, count(small)), node.repeating(100, count(large))];
}

/** Only one member stays connected, because sending each of them the change would have to grow with their number. */
async function withMembers(node: Node, count: number): Promise<Client> {
  const topic = `members:${count}`;

  for (const client of await node.joinMany(topic, count - 1)) client.close();
  return node.join(topic);
}

async function withJobs(node: Node, topic: string, count: number): Promise<Client> {
  const client = await node.join(topic);
  await client.push("add", { count });
  return client;
}

function withTimers(node: Node, count: number): Promise<Client> {
  return withJobs(node, `timers:${count}`, count);
}

async function withFailures(node: Node, count: number): Promise<Client> {
  const topic = `failures:${count}`;
  const client = await withJobs(node, topic, count);

  await until(
    async () => (await node.process.ask({ ask: "givenUp", topic })) === count,
    "all tasks are given up",
  );
  return client;
}

/** The node updates its clients in the order of their joins, so each action waits for the last one. Otherwise, some would skip states. */
async function amongMembers(node: Node, topic: string, times: number): Promise<Case> {
  const actor = await node.join(topic);
  await node.joinMany(topic, MEMBERS - 2);
  const last = await node.join(topic);

  return node.repeating(times, () => Promise.all([last.next("room_diff"), actor.push("count", {})]));
}

/** Both documents get the same number of edits, because a document's latest edits are part of the cost. */
async function editing(node: Node, kind: string): Promise<[Case, Case]> {
  const edit = (paragraphs: number) => () =>
    node.process.ask({ ask: "edit", topic: `doc:${kind}:${paragraphs}` });
  await repeat(600, edit(10));

  return [node.repeating(16, edit(100)), node.repeating(16, edit(1_000))];
}

async function stateCases(node: Node): Promise<[Case, Case]> {
  const client = await node.join(BOARD);
  const stringify = () => node.process.ask<number>({ ask: "stringify", topic: BOARD });

  // Each read gets another state, so that nothing of an earlier read can serve it.
  async function readChanged(): Promise<number> {
    const times = 8;
    let micros = 0;

    await repeat(times, async () => {
      await client.push("move", {});
      micros += await node.microsOf(() => node.readState(BOARD));
    });
    return micros / times;
  }

  return [stringify, readChanged];
}

function actionRow(
  name: string,
  what: string,
  roomWith: (node: Node, count: number) => Promise<Client>,
): Row {
  const title = `an action beside 100 → 1,000 ${what}`;
  return nodeRow({ name, title, aim: 1.3 }, async (node) =>
    counting(node, await roomWith(node, 100), await roomWith(node, 1_000)),
  );
}

function documentRow(kind: string, what: string): Row {
  const title = `\`editDocument\`, 47 → 470 KB ${what}`;
  return nodeRow({ name: "document", title, aim: 2 }, (node) => editing(node, kind));
}

export const NODE_ROWS: readonly Row[] = [
  actionRow("members", "members", withMembers),
  actionRow("timers", "timers", withTimers),
  actionRow("given-up", "given-up tasks", withFailures),
  documentRow("text", "in one text"),
  documentRow("paragraphs", "in paragraphs"),
  nodeRow(
    { name: "view", title: "an action among 300 members, without → with a view", aim: 2.5 },
    async (node) => [await amongMembers(node, "members:300", 12), await amongMembers(node, "view:300", 4)],
  ),
  nodeRow({ name: "state", title: "`JSON.stringify` → `GET /api/state`, 540 KB", aim: 2 }, stateCases),
];
