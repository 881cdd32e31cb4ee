import assert from "node:assert/strict";
import type { Resumed } from "../history/log/replay.js";
import type { HistoryListener, HistoryStore, KeptMessage } from "../history/store.js";
import type { HistoryLimits } from "../options/history-limits.js";

/** Creates the stores of a new cluster: one node for each listener. */
export type CreateHistoryStores = (
  listeners: readonly HistoryListener[],
  limits?: Partial<HistoryLimits>,
) => Promise<readonly HistoryStore[]>;

/** One requirement. Run it as a test. */
export interface HistoryStoreCase {
  /** Completes the sentence "the history store …". */
  readonly name: string;
  /** Rejects if the store does not meet the requirement. */
  run(): Promise<void>;
}

/** Records what its store delivers. */
class Node implements HistoryListener {
  declare store: HistoryStore;
  readonly ids: string[] = [];
  /** The last delivered position. */
  position = "";
  readonly #expected = new Map<string, () => void>();

  deliver(_topic: string, { id }: KeptMessage, position: string): void {
    this.ids.push(id);
    this.position = position;
    this.#expected.get(id)?.();
  }

  missed(): void {}

  /** Resolves when a message was delivered. */
  async includes(id: string): Promise<void> {
    if (!this.ids.includes(id)) await new Promise<void>((resolve) => this.#expected.set(id, resolve));
  }
}

const topic = "room:1";
const message = (id: string): KeptMessage => ({ id, data: new TextEncoder().encode(`data of ${id}`) });
const idsOf = ({ messages }: Resumed) => messages.map(({ id }) => id);

function open({ store }: Node): Promise<void> {
  store.open(topic);
  return store.resume(topic);
}

async function resume({ store }: Node, since?: string): Promise<Resumed> {
  await store.resume(topic, since);
  return store.replay(topic, since);
}

type Check = (first: Node, last: Node) => Promise<void>;

const dropped = "tells a client when messages were dropped, or its position is unknown";

const cases: Readonly<Record<string, Check>> = {
  "delivers a message on every node, and here before append resolves": async (first, last) => {
    await Promise.all([open(first), open(last)]);
    await first.store.append(topic, message("m1"));
    assert.deepEqual(first.ids, ["m1"]);
    await last.includes("m1");
  },
  "keeps messages of a topic without subscribers": async (first, last) => {
    await first.store.append(topic, message("m1"));
    await open(last);
    // A node that has not received the message yet delivers it afterwards.
    if ((await resume(last, "-50")).messages.length === 0) await last.includes("m1");

    const { recovered, messages } = await resume(last, "-50");
    const texts = messages.map(({ data }) => Buffer.from(data).toString());
    assert.deepEqual([recovered, texts], [true, ["data of m1"]]);
  },
  "replays what a client missed, in order, and nothing twice": async (first, last) => {
    await open(first);
    await first.store.append(topic, message("m1"));
    const { position } = await resume(first);
    await open(last);
    for (const id of ["m2", "m3"]) await first.store.append(topic, message(id));
    await last.includes("m3");

    const missed = await resume(last, position);
    assert.deepEqual([missed.recovered, idsOf(missed)], [true, ["m2", "m3"]]);

    const later = await resume(first, missed.messages[0]?.position);
    assert.deepEqual([later.recovered, idsOf(later)], [true, ["m3"]]);
  },
  "replays and delivers each message once to a client that joins meanwhile": async (first, last) => {
    await Promise.all([open(first), open(last)]);
    const { position } = await resume(last);
    const ids = Array.from({ length: 100 }, (_, n) => `m${n}`);
    const appended = ids.map((id) => first.store.append(topic, message(id)));

    await last.includes("m0");
    await last.store.resume(topic, position);
    const missed = last.store.replay(topic, position);
    const before = last.ids.length;

    await Promise.all(appended);
    await last.includes("m99");
    assert.deepEqual([...idsOf(missed), ...last.ids.slice(before)], ids);
  },
  "knows the position that a client got from another node": async (first, last) => {
    await Promise.all([open(first), open(last)]);
    for (const id of ["m1", "m2", "m3"]) {
      await first.store.append(topic, message(id));
      const { recovered, messages } = await resume(last, first.position);
      assert.deepEqual([recovered, messages], [true, []]);
    }
  },
  "broadcasts a repeated push once": async (first, last) => {
    await Promise.all([open(first), open(last)]);
    await Promise.all([first.store.append(topic, message("m1")), first.store.append(topic, message("m1"))]);
    await last.store.append(topic, message("m1"));
    await last.store.append(topic, message("m2"));
    assert.deepEqual(last.ids, ["m1", "m2"]);
  },
  "erases a topic on every node and goes on, if it has the method erase": async (first, last) => {
    if (first.store.erase === undefined) return;

    await Promise.all([open(first), open(last)]);
    const { position } = await resume(last);
    await first.store.append(topic, message("m1"));
    await last.includes("m1");

    await first.store.erase(topic);
    assert.deepEqual(idsOf(await resume(first, "-50")), []);

    await first.store.append(topic, message("m2"));
    await last.includes("m2");
    for (const node of [first, last]) {
      const missed = await resume(node, position);
      assert.deepEqual([missed.recovered, idsOf(missed).includes("m1")], [false, false]);
      assert.deepEqual(idsOf(await resume(node, "-50")), ["m2"]);
      assert.deepEqual(node.ids, ["m1", "m2"]);
    }
  },
  "erases a topic that is not open, and no other, if it has the method erase": async (first) => {
    const { store } = first;
    if (store.erase === undefined) return;

    const other = `${topic}0`;
    await store.append(topic, message("m1"));
    await store.append(other, message("m2"));
    await store.erase(topic);

    await open(first);
    assert.deepEqual(idsOf(await resume(first, "-50")), []);

    store.open(other);
    await store.resume(other, "-50");
    assert.deepEqual(idsOf(store.replay(other, "-50")), ["m2"]);
  },
  [dropped]: async (first) => {
    await open(first);
    const { position } = await resume(first);
    for (const id of ["m1", "m2", "m3"]) await first.store.append(topic, message(id));

    for (const since of [position, "eother-1", "'\",x", ""]) {
      assert.equal((await resume(first, since)).recovered, false);
    }
    assert.deepEqual(idsOf(await resume(first, "-50")), ["m2", "m3"]);
  },
};

/**
 * The requirements for the history store of a PubSub engine. `nodes`: 1 for an engine of a single node. Default: 2.
 *
 * @example
 * ```ts
 * import { test } from "node:test";
 * import { type CreateHistoryStores, historyStoreCases } from "simurgh/testing";
 *
 * function testStore(create: CreateHistoryStores) {
 *   for (const { name, run } of historyStoreCases(create)) test(name, run);
 * }
 * ```
 */
export function historyStoreCases(
  create: CreateHistoryStores,
  nodes: 1 | 2 = 2,
): readonly HistoryStoreCase[] {
  const run = async (check: Check, limits: Partial<HistoryLimits>): Promise<void> => {
    const first = new Node();
    const last = nodes === 1 ? first : new Node();
    const all = [...new Set([first, last])];
    const stores = await create(all, limits);

    try {
      for (const [at, node] of all.entries()) {
        node.store = stores[at] ?? assert.fail("a listener has no store");
      }
      await check(first, last);
    } finally {
      for (const store of stores) await store.stop();
    }
  };

  return Object.entries(cases).map(([name, check]) => ({
    name,
    run: () => run(check, name === dropped ? { messages: 2 } : {}),
  }));
}
