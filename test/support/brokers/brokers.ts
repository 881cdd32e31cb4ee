import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "../http.js";
import { suspend } from "../program.js";
import type { Server } from "../servers.js";
import { until } from "../wait.js";

/** A broker process on a free port of the loopback interface. */
export interface Broker {
  readonly port: number;
  readonly pid: number;
  /** It has the files of the broker. */
  readonly folder: string;
  /** Its output so far. */
  readonly output: string;
  /** Kills the process with SIGKILL. */
  kill(): Promise<void>;
  /** Starts it again on the same port, after `kill`. */
  restart(): Promise<void>;
  /** Suspends the process. Its connections stay open. */
  freeze(): void;
  thaw(): void;
  /** Kills the process and deletes its files. */
  end(): Promise<void>;
}

/** Files in the broker's folder: names and contents. */
export type Files = Readonly<Record<string, string>>;

/** The command that starts a broker, and its readiness check. */
interface BrokerCommand {
  readonly server: Server;
  readonly files: Files;
  readonly args: (port: number, folder: string) => readonly string[];
  readonly isReady: (port: number) => Promise<boolean>;
}

/** Whether a server accepts connections, and its response to `question` starts with `answer`. Both can be empty. */
function answers(port: number, question: string, answer: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port });
    const end = (ready: boolean) => {
      socket.destroy();
      resolve(ready);
    };
    socket.on("error", () => end(false));
    socket.on("close", () => end(false));
    socket.on("connect", () => {
      if (question !== "") socket.write(question);
      else if (answer === "") end(true);
    });
    socket.once("data", (data) => end(data.toString("latin1").startsWith(answer)));
  });
}

async function startBroker({ server, files, args, isReady }: BrokerCommand): Promise<Broker> {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-broker-"));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const port = await freePort();
  let output = "";
  let child: ChildProcess;
  let exited: Promise<void> = Promise.resolve();
  const start = async () => {
    let hasExited = false;
    child = spawn(server.path, args(port, folder), { cwd: folder, stdio: ["ignore", "pipe", "pipe"] });
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding("utf8").on("data", (text: string) => {
        output += text;
      });
    }
    exited = new Promise((resolve) => {
      child.on("close", () => {
        hasExited = true;
        resolve();
      });
    });
    await until(() => hasExited || isReady(port), `${server.path} is ready at port ${port}`);
    if (hasExited) throw new Error(`${server.path} exited early:\n${output}`);
  };
  const kill = async () => {
    child.kill("SIGKILL");
    await exited;
  };
  await start();
  return {
    port,
    folder,
    get pid() {
      return child.pid ?? 0;
    },
    get output() {
      return output;
    },
    kill,
    restart: start,
    freeze: () => suspend(Number(child.pid)),
    thaw: () => void child.kill("SIGCONT"),
    end: async () => {
      await kill();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** Starts a NATS server; `config` is added to its configuration file, and `files` to the same folder. */
export function startNats(server: Server, config = "", files: Files = {}): Promise<Broker> {
  return startBroker({
    server,
    files,
    args: (port, folder) => {
      const path = join(folder, "nats.conf");
      writeFileSync(path, `listen: 127.0.0.1:${port}\n${config}\n`);
      return ["-c", path];
    },
    isReady: (port) => answers(port, "", "INFO"),
  });
}

/**
 * The settings that rooms need. With the default, `everysec`, Redis keeps answered writes in memory while a slow sync
 * runs, so a kill or a copy of its files loses them.
 */
export const durableRedis = ["--appendonly", "yes", "--appendfsync", "always"];

/** Starts a Redis server; `config` has further arguments. By default, it stores no data on disk. */
export function startRedis(server: Server, config: readonly string[] = []): Promise<Broker> {
  const quiet = ["--save", "", "--appendonly", "no", "--bind", "127.0.0.1"];
  return startBroker({
    server,
    files: {},
    args: (port) => ["--port", String(port), ...quiet, ...config],
    // The response is an error if the server requires a password.
    isReady: (port) => answers(port, "PING\r\n", ""),
  });
}

/** Starts a Redis Sentinel that replaces the primary at a port half a second after it has failed. */
export function startSentinel(server: Server, primary: number): Promise<Broker> {
  const watched = `sentinel monitor main 127.0.0.1 ${primary} 1\nsentinel down-after-milliseconds main 500\n`;
  return startBroker({
    server,
    files: { "sentinel.conf": watched },
    args: (port) => ["sentinel.conf", "--sentinel", "--port", String(port), "--bind", "127.0.0.1"],
    isReady: (port) => answers(port, "PING\r\n", ""),
  });
}

/** Starts a Redis server that accepts only TLS connections. */
export function startRedisTls(server: Server, files: Files, config: readonly string[]): Promise<Broker> {
  const quiet = ["--save", "", "--appendonly", "no", "--bind", "127.0.0.1", "--port", "0"];
  return startBroker({
    server,
    files,
    args: (port) => ["--tls-port", String(port), ...quiet, ...config],
    isReady: (port) => answers(port, "", ""),
  });
}
