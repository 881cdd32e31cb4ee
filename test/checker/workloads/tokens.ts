import { lasting } from "../../support/lasting.js";
import { Prng } from "../../support/prng.js";
import { until } from "../../support/wait.js";
import { killAll } from "../faults/nodes.js";
import { API_KEY, type Token } from "../node/token-format.js";
import type { NodeProcess } from "../node-process.js";
import type { Judgement, Scene, Traffic, Workload } from "../scene.js";
import { judgeTokens, type Probe, type ProbedNode, type Revocation, repairMs } from "./token-judge.js";
import { runProbe } from "./token-probe.js";

const issuePeriodMs = 300;
const probePeriodMs = 100;
/** How often the workload looks for a node that has begun to listen. */
const watchPeriodMs = 5;

/** How long a connection stays open, unless it waits for the node to close it. */
const visitMs = 1_000;
/** A node that begins to listen gets this many of the latest revoked tokens at once. */
const tokensAtStart = 10;

/** Tokens are issued, revoked and tried at each node of `node/parts/lobby.ts`, without the load balancer. */
export const tokens: Workload = {
  name: "tokens",
  setups: [],
  needsStore: true,
  requiredFault: killAll,
  parts: { lobby: {} },
  start: async (scene) => new Holders(scene),
};

/** A node that listens. */
interface Target {
  readonly node: ProbedNode;
  readonly port: number;
}

class Holders implements Traffic {
  readonly #scene: Scene;
  readonly #random: Prng;
  readonly #timers: NodeJS.Timeout[];
  readonly #seen = new Map<NodeProcess, Target>();
  readonly #issued: Token[] = [];
  /** The tokens whose revocation was confirmed, the latest last. */
  readonly #confirmed: Token[] = [];
  readonly #revocations: Revocation[] = [];
  readonly #probes: Probe[] = [];

  constructor(scene: Scene) {
    this.#scene = scene;
    this.#random = new Prng(scene.plan.seed, "tokens");

    this.#timers = [
      setInterval(() => this.#greetNewNodes(), watchPeriodMs),
      setInterval(() => void this.#issue(), issuePeriodMs),
      setInterval(() => this.#probeAtRandom(), probePeriodMs),
    ];
    scene.atEnd(() => this.#stop());
  }

  /** Each fault begins right after a confirmation. */
  async beforeFault(): Promise<void> {
    const { length } = this.#confirmed;
    await until(() => this.#confirmed.length > length, "a revocation is confirmed", 30_000);
  }

  /** Waits until the nodes that were separated must have caught up. The next fault could otherwise hide that they haven't. */
  async afterFault(): Promise<void> {
    const { cluster, journal } = this.#scene;
    const last = journal.separations.findLast(({ nodeIds }) =>
      cluster.nodes.some(({ id }) => nodeIds.includes(id)),
    );
    if (last !== undefined) await lasting(Math.max(0, last.untilMs + repairMs + visitMs - Date.now()));
  }

  async finish(): Promise<Judgement> {
    const { plan, journal } = this.#scene;
    this.#stop();

    for (const token of [...this.#issued]) {
      await Promise.all(this.#targets.map((target) => this.#probe(token, target)));
    }

    const killAllPeriod = journal.faults[plan.faults.indexOf(killAll)];
    if (killAllPeriod === undefined) throw new Error("the run had no kill-all");

    const evidence = {
      revocations: this.#revocations,
      probes: this.#probes,
      separations: journal.separations,
      killAll: killAllPeriod,
    };
    const summary = `${this.#confirmed.length} of ${this.#revocations.length} revocations confirmed, ${this.#probes.length} probes`;
    return { violations: judgeTokens(evidence), summary, evidence };
  }

  #stop(): void {
    for (const timer of this.#timers) clearInterval(timer);
  }

  get #targets(): Target[] {
    return this.#scene.cluster.nodes.flatMap((process) => this.#seen.get(process) ?? []);
  }

  #greetNewNodes(): void {
    for (const process of this.#scene.cluster.nodes) {
      const { id, startedAtMs, ports } = process;
      if (ports === undefined || this.#seen.has(process)) continue;

      const target = { node: { id, startedAtMs }, port: ports.clients };
      this.#seen.set(process, target);
      for (const token of this.#confirmed.slice(-tokensAtStart)) void this.#insist(token, target);
    }
  }

  #probeAtRandom(): void {
    for (const target of this.#targets) {
      const token = this.#random.pick(this.#issued);
      if (token !== undefined) void this.#probe(token, target);
    }
  }

  /** Connects to all nodes with a new token, and revokes two of three tokens. */
  async #issue(): Promise<void> {
    const number = this.#issued.length;
    const tokenId = `t${number}`;
    const fate = this.#random.pick(["kept", "revoked by id", "revoked by user"]);

    // The revocation of one token must spare the other tokens of its user.
    const subject = fate === "revoked by user" ? `u${number}` : "shared";
    const token = { tokenId, subject, issuedAtS: Math.floor(Date.now() / 1_000) };
    this.#issued.push(token);

    const leavesAtMs = Date.now() + visitMs;
    const stays = () => Date.now() < leavesAtMs || this.#isBeingRevoked(token);
    for (const target of this.#targets) void this.#probe(token, target, stays);
    if (fate === "kept") return;

    await lasting(this.#random.between(0, issuePeriodMs));
    await this.#revoke(token, fate === "revoked by id" ? { tokenId } : { user: subject });
  }

  #isBeingRevoked(token: Token): boolean {
    return this.#revocations.some(({ tokenId }) => tokenId === token.tokenId);
  }

  async #revoke(token: Token, names: object): Promise<void> {
    const target = this.#random.pick(this.#targets);
    if (target === undefined) return;

    const revocation: Revocation = {
      tokenId: token.tokenId,
      nodeId: target.node.id,
      confirmedAtMs: undefined,
    };
    this.#revocations.push(revocation);

    const response = await fetch(`http://127.0.0.1:${target.port}/api/revoke?wait=true`, {
      method: "POST",
      headers: { authorization: `Bearer ${API_KEY}` },
      body: JSON.stringify(names),
    }).catch(() => undefined);
    void response?.body?.cancel().catch(() => {});
    if (response?.status !== 200) return;

    revocation.confirmedAtMs = Date.now();
    this.#confirmed.push(token);
    for (const other of this.#targets) void this.#insist(token, other);
  }

  /** Tries a revoked token, less and less often, until the node refuses it or ends. */
  async #insist(token: Token, target: Target): Promise<void> {
    for (let pauseMs = 10; this.#targets.includes(target); pauseMs = Math.min(2 * pauseMs, 500)) {
      const { refusal } = await this.#probe(token, target);
      if (refusal !== undefined) return;
      await lasting(pauseMs);
    }
  }

  async #probe(token: Token, { node, port }: Target, stays = () => false): Promise<Probe> {
    const { tokenId } = token;
    const probe: Probe = { tokenId, node, sentAtMs: Date.now(), servedAtMs: undefined, refusal: undefined };
    this.#probes.push(probe);

    await runProbe(probe, port, token, { asksForCloseFrame: this.#random.chance(0.5), stays });
    return probe;
  }
}
