import { expect } from "vitest";
import { WebSocket } from "ws";
import { ask } from "../http.js";
import { fixture, type Program, startProgram } from "../program.js";
import { until } from "../wait.js";

/** The state of the server `test/fixtures/hostile-server.mjs`. */
export interface Facts {
  readonly resources: Readonly<Record<string, number>>;
  readonly heapUsed: number;
  readonly external: number;
  readonly rss: number;
  /** The uncaught errors. */
  readonly uncaught: readonly string[];
  readonly logged: Readonly<Record<"debug" | "info" | "warn" | "error", number>>;
  readonly stats: Readonly<Record<string, number>> & { readonly pubsub: Readonly<Record<string, number>> };
}

/** A normal client that sends a ping after each message to its room, and counts messages of the server. */
class Witness {
  readonly #socket: WebSocket;
  #pings = 0;
  #pongs = 0;
  #tick: number | undefined = undefined;
  /** Errors of the client. Expected to stay empty. */
  readonly errors: string[] = [];

  constructor(port: number) {
    this.#socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
    this.#socket.on("open", () => this.#send(["1", "1", "room:ticks", "phx_join", {}]));
    this.#socket.on("message", (data) => this.#read(JSON.parse(String(data))));
    this.#socket.on("error", ({ message }) => this.errors.push(message));
    this.#socket.on("close", (code) => this.errors.push(`closed with ${code}`));
  }

  #send(message: readonly unknown[]): void {
    this.#socket.send(JSON.stringify(message));
  }

  #ping(): void {
    this.#send(["1", "ping", "room:ticks", "ping", { n: this.#pings++ }]);
  }

  #read([, ref, topic, event, payload]: [unknown, unknown, string, string, unknown]): void {
    if (topic !== "room:ticks") this.errors.push(`a message for ${topic}`);
    if (event === "tick") this.#readTick(payload as { n: number });
    else if (event !== "phx_reply") this.errors.push(`a message ${event}`);
    else if (ref !== "1") this.#readPong(payload as { status: string; response: { n: number } });
  }

  #readTick({ n }: { n: number }): void {
    if (this.#tick !== undefined && n !== this.#tick + 1) {
      this.errors.push(`tick ${n} after ${this.#tick}`);
    }
    this.#tick = n;
    this.#ping();
  }

  #readPong({ status, response }: { status: string; response: { n: number } }): void {
    if (status !== "ok" || response.n !== this.#pongs) this.errors.push(`${status} ${response.n}`);
    this.#pongs += 1;
  }

  /** Resolves after further pongs and messages. Rejects if there were errors. */
  async isWell(): Promise<void> {
    const [pongs, tick] = [this.#pongs, this.#tick ?? -1];
    await until(
      () => this.errors.length > 0 || (this.#pongs > pongs + 3 && (this.#tick ?? -1) > tick + 3),
      "the normal client receives further messages",
      30_000,
    );
    expect(this.errors).toEqual([]);
  }

  close(): void {
    this.#socket.removeAllListeners("close");
    this.#socket.terminate();
  }
}

/** A server process that a test attacks, with a normal client. */
export class Hostile {
  readonly port: number;
  readonly program: Program;
  readonly witness: Witness;
  #before: Facts | undefined = undefined;

  private constructor(port: number, program: Program) {
    this.port = port;
    this.program = program;
    this.witness = new Witness(port);
  }

  /**
   * Starts the server. `warmUp` runs before the first measurement, so that code is compiled and caches are filled.
   */
  static async start(warmUp: (port: number) => Promise<void>, env: NodeJS.ProcessEnv = {}): Promise<Hostile> {
    const node = ["--expose-gc", fixture("hostile-server.mjs")];
    const program = startProgram(process.execPath, node, env);
    const port = Number((await program.line("port ")).slice(5));
    const hostile = new Hostile(port, program);
    await hostile.witness.isWell();
    await warmUp(port);
    hostile.#before = await hostile.#settled();
    return hostile;
  }

  async facts(): Promise<Facts> {
    return JSON.parse((await ask(this.port, "/facts")).body);
  }

  /** Returns the state when all other connections are closed. */
  async #settled(): Promise<Facts> {
    let facts = await this.facts();
    await until(
      async () => {
        facts = await this.facts();
        return facts.stats.connections === 1 && facts.resources.TCPSocketWrap === 2;
      },
      "all connections except that of the normal client are closed",
      30_000,
    ).catch((cause) => {
      throw new Error(`${JSON.stringify(facts)}`, { cause });
    });
    return facts;
  }

  /** Checks that the server runs, had no uncaught errors, and has released its memory except `slackBytes`. */
  async expectNothingLeft(slackBytes: number): Promise<void> {
    await this.witness.isWell();
    const before = this.#before;
    if (before === undefined) throw new Error("call start first");
    let after = await this.#settled();
    expect(after.uncaught).toEqual([]);
    const heapMax = before.heapUsed + before.external + slackBytes;
    await until(async () => {
      after = await this.facts();
      expect(after.resources).toEqual(before.resources);
      expect(after.stats).toMatchObject({ connections: 1, channels: 1 });
      expect(after.stats.pubsub.topics).toBe(before.stats.pubsub.topics);
      expect(after.heapUsed + after.external).toBeLessThanOrEqual(heapMax);
      return true;
    }, "the server has released its resources and memory");
  }

  async stop(): Promise<void> {
    this.witness.close();
    this.program.child.kill("SIGKILL");
    await this.program.ended;
  }
}
