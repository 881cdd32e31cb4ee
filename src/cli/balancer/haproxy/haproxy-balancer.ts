import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { Address } from "../../../cluster/network.js";
import { SimurghError } from "../../../shared/errors.js";
import type { Logger } from "../../../shared/logger.js";
import { ThrottledLogger } from "../../../shared/throttled-logger.js";
import { createBackoff } from "../../support/backoff.js";
import type { Balancer, BalancerServer } from "../balancer.js";
import { haproxyConfig, pools, type Servers, serversMax } from "./config.js";
import { type GuardedChild, startGuarded } from "./guarded-child.js";
import { ask } from "./runtime-socket.js";

export interface HaproxyBalancerOptions {
  readonly listen: readonly Address[];
  readonly logger: Logger;
  readonly binary: string;
  /** Maximum number of clients. Default: 65,536, or fewer if the system does not allow enough open files. */
  readonly connectionsMax?: number | undefined;
  /** A private folder for the config and the runtime socket. */
  readonly folder: string;
  /** Time in which a new server, or one that was down, reaches its weight, in milliseconds. Default 5,000. */
  readonly slowStartMs?: number;
}

const limitCheckMs = 1_000;
const startMsMax = 10_000;
const pollMs = 20;
const retryMs = 1_000;
const restartMsMax = 5_000;
/** Number of output lines in the error if HAProxy does not start. */
const linesMax = 20;
/** More clients would need more memory than most machines have. */
const clientsDefault = 65_536;
const allowFiles =
  "allow more open files, two for each client: LimitNOFILE= in systemd, --ulimit nofile= in Docker";

/**
 * An HAProxy process with a generated config. The config has more servers than the fleet has nodes, and the nodes are set
 * through the runtime socket, without a reload. HAProxy is restarted when it dies.
 */
export class HaproxyBalancer implements Balancer {
  readonly kind = "haproxy";
  readonly #options: HaproxyBalancerOptions;
  readonly #socketPath: string;
  #servers: Servers = new Array(serversMax).fill(undefined);
  /** The servers as HAProxy uses them. */
  #used: (BalancerServer | undefined)[] = [];
  /** Cleared in the same step as the last check for changes. `SingleFlight` clears later, and would miss a change in between. */
  #updating: Promise<void> | undefined;
  /** HAProxy can log the same error for each connection. */
  readonly #throttled: ThrottledLogger;
  readonly #lines: string[] = [];
  readonly #stopping = new AbortController();
  #child: GuardedChild | undefined;
  /** The last process that has answered at the socket. */
  #answering: GuardedChild | undefined;
  #limitChecks: NodeJS.Timeout | undefined;

  constructor(options: HaproxyBalancerOptions) {
    this.#options = options;
    this.#socketPath = join(options.folder, "haproxy.sock");
    this.#throttled = new ThrottledLogger(options.logger, { monotonic: () => performance.now() });
  }

  async start(servers: readonly BalancerServer[]): Promise<void> {
    this.#assign(servers);
    await this.#launch();
    void this.#supervise();
    await this.#apply();

    await this.#checkLimit(this.#options.connectionsMax);
    this.#limitChecks = setInterval(() => void this.#checkLimit(), limitCheckMs);
  }

  /** Starts HAProxy, and waits until it accepts connections. Rejects with its output if it exits, or takes more than 10 s. */
  async #launch(): Promise<void> {
    const { binary, folder, listen, connectionsMax = clientsDefault, slowStartMs = 5_000 } = this.#options;
    const settings = { listen, socketPath: this.#socketPath, connectionsMax, slowStartMs };
    const servers = this.#servers;
    const configPath = join(folder, "haproxy.cfg");
    try {
      writeFileSync(configPath, haproxyConfig(settings, servers), { mode: 0o600 });
    } catch (cause) {
      throw new SimurghError("balancer_start_failed", `cannot write ${configPath}: ${cause}`, { cause });
    }

    const child = startGuarded([binary, "-db", "-f", configPath], (line) => {
      this.#lines.push(line);
      if (this.#lines.length > linesMax) this.#lines.shift();
      this.#log(this.#readable(line));
    });
    this.#child = child;

    let failure: string | undefined;
    void child.exited.then((reason) => {
      failure = reason;
    });

    const deadlineMs = performance.now() + startMsMax;
    // An earlier process can still answer at the same socket.
    while (!(await this.#info()).includes(`\nPid: ${child.pid}\n`)) {
      if (performance.now() > deadlineMs) failure ??= `no answer within ${startMsMax} ms`;
      if (failure !== undefined) {
        await child.stop();
        const output = this.#lines.join("\n");
        throw new SimurghError(
          "balancer_start_failed",
          `haproxy did not start: ${failure}; use --balancer embedded, or see its output:\n${output}`,
        );
      }
      await pause(pollMs);
    }
    this.#used = [...servers];
    this.#answering = child;
  }

  /** Restarts HAProxy whenever it has exited. */
  async #supervise(): Promise<void> {
    const { signal } = this.#stopping;
    const nextDelay = createBackoff(restartMsMax);
    let startedMs = performance.now();
    let reason = await this.#child?.exited;

    while (!signal.aborted) {
      const delayMs = nextDelay(performance.now() - startedMs);
      this.#options.logger.warn("haproxy exited, restarting", {
        reason,
        delayMs,
        fix: "if this repeats, check HAProxy's output, or use --balancer embedded",
      });
      // Rejects after `stop`.
      await pause(delayMs, undefined, { signal }).catch(() => {});
      if (signal.aborted) return;

      startedMs = performance.now();
      try {
        await this.#launch();
        void this.#apply();
        reason = await this.#child?.exited;
      } catch (error) {
        reason = String(error);
      }
    }
  }

  update(servers: readonly BalancerServer[]): Promise<void> {
    this.#assign(servers);
    return this.#apply();
  }

  #apply(): Promise<void> {
    // `#changeAll` ends at once if there is nothing to change.
    this.#updating ??= Promise.resolve().then(() => this.#changeAll());
    return this.#updating;
  }

  async stop(): Promise<void> {
    clearInterval(this.#limitChecks);
    this.#stopping.abort();
    await this.#child?.stop();
  }

  /** Servers keep their number. */
  #assign(servers: readonly BalancerServer[]): void {
    const next = this.#servers.map((known) => servers.find(({ name }) => name === known?.name));
    for (const server of servers) if (!next.includes(server)) next[next.indexOf(undefined)] = server;
    this.#servers = next;
  }

  /** Changes the servers of HAProxy until they are the wanted ones, which can change meanwhile. */
  async #changeAll(): Promise<void> {
    const { signal } = this.#stopping;

    while (!signal.aborted) {
      const number = this.#servers.findIndex((server, at) => !isDeepStrictEqual(server, this.#used[at]));
      if (number < 0) break;

      const server = this.#servers[number];
      const all = pools.flatMap((pool) =>
        commandsFor(pool, server, this.#used[number]).map((one) => one.replace("#", `${pool}/s${number}`)),
      );
      try {
        await ask(this.#socketPath, all.join("; "));
        this.#used[number] = server;
      } catch (error) {
        const reason = String(error);
        this.#throttled.warn("haproxy has not changed its servers, retrying", { reason });

        // The socket can be deleted with old temporary files. The fleet creates its folder again.
        const isSocketLost = existsSync(this.#options.folder) && !existsSync(this.#socketPath);
        if (isSocketLost && this.#answering === this.#child) await this.#child?.stop();
        await pause(retryMs, undefined, { signal }).catch(() => {});
      }
    }
    this.#updating = undefined;
  }

  /** The state of HAProxy. Empty: it does not answer. */
  #info(): Promise<string> {
    return ask(this.#socketPath, "show info").catch(() => "");
  }

  /** Logs if new connections wait because of a limit, which HAProxy does not. `wanted`: also if its limit is lower. */
  async #checkLimit(wanted = 0): Promise<void> {
    const info = await this.#info();
    const numberOf = (name: string) => Number(new RegExp(`^${name}: (\\d+)$`, "m").exec(info)?.[1]);
    const [clients, possible] = [numberOf("CurrConns"), numberOf("Maxconn")];
    const connectionsMax = Math.min(possible, this.#options.connectionsMax ?? clientsDefault);

    const fix = connectionsMax === possible ? allowFiles : "raise --connections-max";
    if (possible < wanted)
      this.#throttled.warn("fewer clients than --connections-max", { connectionsMax, fix });
    if (clients >= connectionsMax)
      this.#throttled.warn("haproxy connection limit reached", { connectionsMax, fix });
  }

  #log(reason: string): void {
    // The fleet adds, drains and stops nodes, and logs if one has died. A node that is DOWN for another reason does not respond.
    const isExpected =
      /^CLI : | is stopping, | has no server available| maintenance| is UP| is DOWN, .*refused/.test(reason);
    this.#throttled[isExpected ? "debug" : "warn"]("haproxy", { reason });
  }

  /** Replaces the numbers of servers by the names of their nodes. */
  #readable(line: string): string {
    return line
      .replace(/^\[\w+\]\s+\(\d+\) : /, "")
      .replace(/\/s(\d+)\b/g, (text, number) => `/${this.#servers[number]?.name ?? text.slice(1)}`);
  }
}

/** The commands that change a server. `#` stands for its backend and number. */
function commandsFor(
  pool: (typeof pools)[number],
  server: BalancerServer | undefined,
  before: BalancerServer | undefined,
): string[] {
  const remove = ["set server # state maint"];
  // When a node has exited, a slow client can still be reading the end of its last response.
  if (pool !== "web") remove.push("shutdown sessions server #");
  if (server === undefined) return remove;

  const { address, healthPort = address.port, weight } = server;
  const changeWeight = `set server # weight ${weight}`;
  if (isDeepStrictEqual({ ...before, weight }, server)) return [changeWeight];

  return [
    ...(before === undefined || before.name === server.name ? [] : remove),
    `set server # addr ${address.host} port ${address.port}`,
    `set server # check-port ${healthPort}`,
    changeWeight,
    "set server # state ready",
    // It is used at once, and not after the next check.
    "set server # health up",
  ];
}
