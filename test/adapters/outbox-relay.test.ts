import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Cursor } from "../../src/adapters/postgres/outbox/cursor.js";
import { postgres } from "../../src/adapters/postgres/outbox/relay.js";
import { sendBatch } from "../../src/adapters/postgres/outbox/send-batch.js";
import type { OutboxMessage } from "../../src/endpoint/outbox-relay.js";
import { silentLogger } from "../../src/system/logger.js";
import { FakeClock } from "../support/fake-clock.js";
import { deferred, until } from "../support/wait.js";

/** Statements that PostgreSQL has not answered. */
const pending: { readonly text: string; readonly answer: (result: unknown) => void }[] = [];

/** The options of each connection. */
const configs: { readonly connectionString?: string }[] = [];

/** Why PostgreSQL refuses connections. */
let refusal: Error | undefined;

const clients: { readonly password: unknown; isOpen: boolean }[] = [];

vi.mock("pg", () => {
  class Client {
    password: unknown = "";
    isOpen = true;
    constructor(config: object) {
      configs.push(config);
      clients.push(this);
    }
    connectionParameters = {};
    connection = {
      stream: {
        destroy: () => {
          this.isOpen = false;
        },
      },
    };
    on(): void {}
    async connect(): Promise<void> {
      if (refusal !== undefined) throw refusal;
    }
    query(query: string | { text: string }): Promise<unknown> {
      const text = typeof query === "string" ? query : query.text;
      // The search for earlier sessions, which finds none.
      if (text.includes("pg_stat_activity")) return Promise.resolve({ rows: [] });

      return new Promise((answer) => {
        pending.push({ text, answer });
      });
    }
  }
  return { default: { Client } };
});

it("the option ssl replaces the sslmode of the URL, which many providers add", async () => {
  const url = "postgresql://u@127.0.0.1/d?sslmode=require&options=x&ssl=true";
  for (const client of [{ ssl: { ca: "…" } }, {}]) {
    const relay = postgres({ url, client });
    const host = { nodeName: "a", clock: new FakeClock(), logger: silentLogger, batchMax: 1 };
    await relay.start({ ...host, nodes: () => [], send: async () => undefined });
    await until(() => configs.length > 0, "a connection");
    expect(configs.shift()?.connectionString?.includes("ssl")).toBe(client.ssl === undefined);
    await until(() => pending.shift(), "its first statement");
    void relay.stop();
  }
});

it("a relay waits for one sign of life at most, also if PostgreSQL hangs", async () => {
  const next = (part: string) =>
    until(() => pending[0]?.text.includes(part) && pending.shift(), `a statement with ${part}`);
  const clock = new FakeClock();
  const sent = deferred();
  const send = vi.fn(async () => {
    await sent.promise;
    return undefined;
  });
  const relay = postgres();
  // A node that stands by begins without a survey.
  await relay.start({ nodeName: "b", clock, logger: silentLogger, batchMax: 1, nodes: () => ["a"], send });

  (await next("age")).answer({ rows: [{ v: "[false, 1]" }] });
  const message = { n: "1", id: "1", topic: "room:1" };
  (await next("held")).answer([{ rows: [{ held: "t" }] }, { rows: [message] }]);
  await until(() => send.mock.calls.length > 0, "the message is sent");

  clock.pass(5_000);
  const beat = await next("select 1");
  sent.resolve();
  beat.answer({ rows: [] });
  await next("delete");
  expect(pending).toEqual([]);

  const stopped = relay.stop();
  clock.pass(5_000);
  await stopped;
});

it("a refused connection is closed, and a password that is a function is used with a URL", async () => {
  const password = () => "token";
  const relay = postgres({ url: "postgresql://u@127.0.0.1/d", client: { password } });
  clients.length = 0;
  refusal = new Error("no token");
  const host = { nodeName: "a", clock: new FakeClock(), logger: silentLogger, batchMax: 1, nodes: () => [] };
  await relay.start({ ...host, send: async () => undefined });
  await until(() => clients[0]?.isOpen === false, "the connection is closed");
  expect(clients).toMatchObject([{ password }]);
  await relay.stop();
  refusal = undefined;
});

it("a standby that has failed reports no recovery while it leaves the messages to others", async () => {
  const clock = new FakeClock();
  const logger = { ...silentLogger, info: vi.fn(), error: vi.fn() };
  const nextLook = () =>
    until(() => {
      if (pending.length === 0) clock.pass(500);
      return pending.shift();
    }, "the relay looks for messages");

  const relay = postgres({ url: "postgresql://u@127.0.0.1/d" });
  onTestFinished(() => {
    refusal = undefined;
    const stopped = relay.stop();
    clock.pass(5_000);
    return stopped;
  });

  refusal = new Error("away");
  await relay.start({
    nodeName: "b",
    clock,
    logger,
    batchMax: 1,
    nodes: () => ["a"],
    send: async () => undefined,
  });
  await until(() => logger.error.mock.calls.length > 0, "the failure is logged");
  refusal = undefined;

  (await nextLook()).answer({ rows: [{ v: "[false, 0.1]" }] });
  const secondLook = await nextLook();
  expect(logger.info).not.toHaveBeenCalled();

  secondLook.answer({ rows: [] });
  await until(() => logger.info.mock.calls.length > 0, "the outbox is found empty");
  expect(logger.info.mock.calls).toEqual([["outbox relayed again"]]);
});

it("a message that passes a failed one of its topic is reported", async () => {
  const error = vi.fn();
  const send = async ({ id }: OutboxMessage) => {
    if (id === "1") throw new Error("no memory");
    return undefined;
  };
  const logger = { ...silentLogger, error };
  const host = { nodeName: "a", clock: new FakeClock(), logger, batchMax: 3, nodes: () => [], send };
  const row = (id: string, topic: string) => ({ n: id, id, key: id, topic, event: "said", payload: "{}" });

  const { finished } = await sendBatch(host, [row("1", "room:1"), row("2", "room:2"), row("3", "room:1")]);

  expect(finished.map(({ id }) => id)).toEqual(["2", "3"]);
  expect(error.mock.calls).toEqual([
    [expect.stringContaining("before an earlier one"), expect.objectContaining({ id: "3" })],
  ]);
});

describe("the cursor", () => {
  const survey = { first: undefined, open: [], numbering: "a" };

  /** A cursor after a batch that ended with the number 7, and that the transaction 100 deleted. */
  function afterBatch(): Cursor {
    const cursor = new Cursor();
    cursor.onSurvey(survey);
    cursor.onBatch(7n, 100n);
    cursor.onSurvey(survey);
    return cursor;
  }

  it("moves past a batch, and names the older transactions that are still open", () => {
    const cursor = afterBatch();
    cursor.onSurvey({ ...survey, open: [99n, 101n] });
    expect(cursor.floor).toEqual({ n: 7n, open: [99n], numbering: "a" });
  });

  it("stays before a message that has committed late", () => {
    const cursor = afterBatch();
    cursor.onSurvey({ ...survey, first: 3n });
    expect(cursor.floor?.n).toBe(2n);
  });

  it("begins at the start on another server", () => {
    const cursor = afterBatch();
    cursor.onSurvey({ ...survey, numbering: "b" });
    expect(cursor.floor).toBeUndefined();
  });
});
