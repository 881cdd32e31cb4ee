import type { Profiler } from "node:inspector";
import type { Contestant, Question } from "./contestants.js";
import { BenchProcess, type Usage } from "./process.js";
import { medianRatio } from "./stats.js";

const SERVER_CORE = 0;
const LOAD_CORE = 1;
const ROOM_SIZE = 2_000;
const IDLE_CONNECTIONS = 5_000;
const JOINS = 500;
/** Number of concurrent clients, and of messages of each in a slice. */
const PING_CLIENTS = 200;
const PINGS = 50;
/** Joins of a new process. */
const FIRST_JOINS = 2_000;
const NEW_ROUNDS = 3;

/** The conditions of the measurements, for the output. */
export const SIZES =
  `${ROOM_SIZE} connections in one topic, 120-byte messages; servers are measured in turn. connect+join: ${JOINS} clients per slice. ` +
  `first joins: the first ${FIRST_JOINS} clients of a new process, ${NEW_ROUNDS} rounds. ` +
  `ping+reply: ${PING_CLIENTS} clients with ${PINGS} pings each. ` +
  `idle bytes: resident memory for each of ${IDLE_CONNECTIONS} additional joined connections; idle heap: the part in V8's heap.`;

/** A server and its clients, each on a separate core. */
export class Pair {
  readonly contestant: Contestant;
  readonly #figures = new Map<Question, number[]>();
  readonly #server: BenchProcess;
  readonly #load: BenchProcess;

  constructor(contestant: Contestant) {
    this.contestant = contestant;
    this.#server = new BenchProcess(
      contestant.script,
      SERVER_CORE,
      contestant.args,
      contestant.nodeArgs,
      contestant.runtime,
    );
    this.#load = new BenchProcess("./load/worker.js", LOAD_CORE);
  }

  /** Whether a measurement applies to this server. */
  answers(question: Question): boolean {
    return this.contestant.without?.includes(question) !== true;
  }

  note(question: Question, figure: number): void {
    this.#figures.set(question, [...this.figures(question), figure]);
  }

  /** One value for each slice. */
  figures(question: Question): readonly number[] {
    return this.#figures.get(question) ?? [];
  }

  /** The median of the ratios of neighbouring slices. */
  ratioTo(floor: Pair, question: Question): number {
    const others = floor.figures(question);
    return medianRatio(this.figures(question), others);
  }

  /** Connects and joins `count` more clients. */
  async join(count: number): Promise<void> {
    await this.#load.ask({
      ask: "connect",
      dialect: this.contestant.dialect,
      port: await this.#port(),
      count,
    });
  }

  /** Disconnects the clients of `join`. */
  async leave(): Promise<void> {
    await this.#load.ask({ ask: "close" });
  }

  #port(): Promise<number> {
    return this.#server.ask<number>({ ask: "port" });
  }

  #cpuS(): Promise<number> {
    return this.#server.ask<number>({ ask: "cpu" });
  }

  /** Deliveries per CPU second of the server. */
  async fanOut(messages: number, burst: number, everyMs: number): Promise<number> {
    await this.#load.ask({ ask: "reset" });
    const cpuS = await this.#server.ask<number>({ ask: "broadcast", messages, burst, everyMs });
    await this.#load.ask({ ask: "received", frames: messages });
    return (messages * ROOM_SIZE) / cpuS;
  }

  /** The same if clients push the messages, so that the first one wakes the server before the others have arrived. */
  async pushedBursts(bursts: number, size: number, everyMs: number): Promise<number> {
    const before = await this.#cpuS();
    await this.#load.ask({ ask: "shout", bursts, size, everyMs });
    return (bursts * size * ROOM_SIZE) / ((await this.#cpuS()) - before);
  }

  /** Connects and joins per CPU second of the server. */
  async connects(): Promise<number> {
    const before = await this.#cpuS();
    await this.join(JOINS);
    const after = await this.#cpuS();
    await this.leave();
    return JOINS / (after - before);
  }

  /** The same for the first clients of a new process, which compiles its code meanwhile. */
  async firstJoins(): Promise<number> {
    let cpuS = 0;
    for (let joins = 0; joins < FIRST_JOINS; joins += JOINS) cpuS += JOINS / (await this.connects());
    return FIRST_JOINS / cpuS;
  }

  /** Replies per CPU second of the server. */
  async pings(): Promise<number> {
    const before = await this.#cpuS();
    await this.#load.ask({ ask: "ping", dialect: this.contestant.dialect, count: PINGS });
    return (PING_CLIENTS * PINGS) / ((await this.#cpuS()) - before);
  }

  /**
   * Memory and heap of one more joined connection in bytes. The same number of connections exists before, because V8 grows its
   * heap for the first ones.
   */
  async idle(): Promise<readonly [bytes: number, heap: number]> {
    await this.join(IDLE_CONNECTIONS);
    const before = await this.#settled();
    await this.join(IDLE_CONNECTIONS);
    const { rssBytes, heapBytes } = await this.#settled();
    return [
      (rssBytes - before.rssBytes) / IDLE_CONNECTIONS,
      (heapBytes - before.heapBytes) / IDLE_CONNECTIONS,
    ];
  }

  /** Profiles the server during `run`. */
  async profile(run: () => Promise<void>): Promise<Profiler.Profile> {
    await this.#server.ask({ ask: "start profile" });
    await run();
    return this.#server.ask<Profiler.Profile>({ ask: "end profile" });
  }

  /** The first collection frees memory, the second one returns pages to the system. Bun does this later. */
  async #settled(): Promise<Usage> {
    await this.#usage();
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    return this.#usage();
  }

  #usage(): Promise<Usage> {
    return this.#server.ask<Usage>({ ask: "usage" });
  }

  async stop(): Promise<void> {
    await this.#load.stop();
    await this.#server.stop();
  }
}

/** Runs the servers during `run`. */
export async function withPairs<T>(
  contestants: readonly Contestant[],
  run: (pairs: readonly Pair[]) => Promise<T>,
): Promise<T> {
  const pairs = contestants.map((contestant) => new Pair(contestant));
  try {
    return await run(pairs);
  } finally {
    await Promise.all(pairs.map((pair) => pair.stop()));
  }
}

/**
 * Measures all servers in short slices in turn, so that changes of the machine's speed affect all. The direction
 * alternates. The first slices warm up and are not counted.
 */
export async function inTurn(
  pairs: readonly Pair[],
  question: Question,
  slices: number,
  ask: (pair: Pair) => Promise<number>,
): Promise<void> {
  console.log(`measuring: ${question}`);

  const measured = pairs.filter((pair) => pair.answers(question));
  for (let slice = -WARM_UP; slice < slices; slice++) {
    for (const pair of slice % 2 === 0 ? measured : measured.toReversed()) {
      const figure = await ask(pair);
      if (slice >= 0) pair.note(question, figure);
    }
  }
}

/** Number of slices until the code is compiled. */
const WARM_UP = 3;

/** Measures broadcasts and joins. */
export async function measureSpeed(pairs: readonly Pair[], slices: number): Promise<void> {
  for (const pair of pairs) await pair.join(ROOM_SIZE);
  await inTurn(pairs, "one at a time", slices, (pair) => pair.fanOut(40, 1, 20));
  await inTurn(pairs, "bursts of 10", slices, (pair) => pair.fanOut(100, 10, 80));
  for (const pair of pairs) await pair.leave();
  await inTurn(pairs, "connect+join", slices, (pair) => pair.connects());
}

/** For servers of Simurgh. */
export async function measurePushedBursts(pairs: readonly Pair[], slices: number): Promise<void> {
  for (const pair of pairs) await pair.join(ROOM_SIZE);
  await inTurn(pairs, "pushed bursts", slices, (pair) => pair.pushedBursts(8, 10, 100));
  for (const pair of pairs) await pair.leave();
}

export async function measureReplies(pairs: readonly Pair[], slices: number): Promise<void> {
  for (const pair of pairs) await pair.join(PING_CLIENTS);
  await inTurn(pairs, "ping+reply", slices, (pair) => pair.pings());
}

/** Measures new servers: their first joins, and their memory, because busy ones have free heap. `idleArgs` are Node's for the memory. */
export async function measureNew(pairs: readonly Pair[], idleArgs: readonly string[] = []): Promise<void> {
  for (let round = 0; round < NEW_ROUNDS; round++) {
    console.log(`measuring: new processes, round ${round + 1} of ${NEW_ROUNDS}`);

    for (const pair of pairs.filter((one) => one.answers("first joins"))) {
      const first = await withPairs([pair.contestant], async ([fresh = pair]) => fresh.firstJoins());
      pair.note("first joins", first);
    }
    for (const pair of pairs.filter((one) => one.answers("idle bytes"))) {
      const contestant = { ...pair.contestant, nodeArgs: idleArgs };
      const [bytes, heap] = await withPairs([contestant], async ([fresh = pair]) => fresh.idle());
      pair.note("idle bytes", bytes);
      if (pair.answers("idle heap")) pair.note("idle heap", heap);
    }
  }
}
