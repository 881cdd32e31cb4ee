import { BenchProcess, cpuSeconds, serve } from "../process.js";

/** What the process of each server can tell or do. */
interface Answers {
  port(): number;
  /** Stores the edits that are only acknowledged so far. */
  flush(topic: string): Promise<void>;
  storedBytes(topic: string): Promise<number>;
}

/** Answers the requests of `Server`, in the server's process. */
export function serveDocuments(starting: Promise<Answers>): void {
  serve(async ({ ask, topic }) => {
    const answers = await starting;

    if (ask === "port") return answers.port();
    if (ask === "cpu") return cpuSeconds();
    if (ask === "flush") return answers.flush(String(topic));
    return answers.storedBytes(String(topic));
  });
}

/** A server of documents, in a process of its own. */
export class Server {
  readonly #process: BenchProcess;

  constructor(name: "simurgh" | "hocuspocus", args: readonly string[]) {
    this.#process = new BenchProcess(`./yjs/${name}-server.js`, undefined, args);
  }

  port(): Promise<number> {
    return this.#process.ask({ ask: "port" });
  }

  cpuS(): Promise<number> {
    return this.#process.ask({ ask: "cpu" });
  }

  flush(topic: string): Promise<void> {
    return this.#process.ask({ ask: "flush", topic });
  }

  storedBytes(topic: string): Promise<number> {
    return this.#process.ask({ ask: "storedBytes", topic });
  }

  stop(): Promise<void> {
    return this.#process.stop();
  }
}
