import { setTimeout as pause } from "node:timers/promises";
import type { IPod } from "kubernetes-models/v1";
import type { Host } from "../hosts/host-network.js";
import { isRunning } from "../program.js";
import { type Machine, type PodContainer, startPodContainer } from "./pod-container.js";
import { Probe } from "./probe.js";

const checkPeriodMs = 100;

/** The life of one pod: its start, its probes, and its termination. */
export class RunningPod {
  readonly name: string;
  readonly host: Host;
  readonly #pod: IPod;
  readonly #machine: Machine;
  readonly #path: string;
  container: PodContainer | undefined;
  /** Set it when the API server has marked the pod for deletion. */
  isDeleted = false;
  /** Each change of the readiness. */
  readonly readiness: ("passed" | "failed")[] = [];

  constructor(pod: IPod, host: Host, machine: Machine) {
    this.name = pod.metadata?.name ?? "";
    this.host = host;
    this.#pod = pod;
    this.#machine = machine;
    this.#path = `/api/v1/namespaces/chat/pods/${this.name}`;
  }

  get log(): string {
    const { stdout = "", stderr = "" } = this.container?.program ?? {};
    return stdout + stderr;
  }

  /** Resolves when the pod is gone. Rejects where a real kubelet would restart or kill the container. */
  async run(): Promise<void> {
    this.container = await startPodContainer(this.#pod, this.host, this.#machine);
    await this.#report(false);

    await this.#probeUntilDeleted(this.container);
    await this.#terminate(this.container);
    await this.#machine.api.request("DELETE", this.#path, { gracePeriodSeconds: 0 });
  }

  async #probeUntilDeleted(container: PodContainer): Promise<void> {
    const startup = new Probe(container.spec.startupProbe, container, this.host.address);
    const liveness = new Probe(container.spec.livenessProbe, container, this.host.address);
    const readiness = new Probe(container.spec.readinessProbe, container, this.host.address);
    let hasStarted = false;

    while (!this.isDeleted) {
      await pause(checkPeriodMs);
      if (!isRunning(container.pid)) throw new Error("the container has exited");

      const health = await (hasStarted ? liveness : startup).check();
      if (health === "failed") throw new Error("the startup or liveness probe has failed");
      if (health === "passed") hasStarted = true;
      if (!hasStarted) continue;

      const result = await readiness.check();
      if (result === "unknown" || result === this.readiness.at(-1)) continue;

      this.readiness.push(result);
      await this.#report(result === "passed");
    }
  }

  async #terminate({ spec, pid, stopSignal, program }: PodContainer): Promise<void> {
    const graceMs = (this.#pod.spec?.terminationGracePeriodSeconds ?? 30) * 1_000;
    const graceEnded = pause(graceMs, undefined, { ref: false });

    await pause((spec.lifecycle?.preStop?.sleep?.seconds ?? 0) * 1_000);
    process.kill(pid, stopSignal);

    const ended = await Promise.race([program.ended, graceEnded]);
    if (ended === undefined) throw new Error("the container has not stopped within the grace period");
    if (ended.code !== 0) throw new Error(`the container has stopped with code ${ended.code}`);
  }

  async #report(isReady: boolean): Promise<void> {
    const ip = this.host.address;
    const ready = { type: "Ready", status: isReady ? "True" : "False", lastTransitionTime: new Date() };
    const status = { phase: "Running", podIP: ip, podIPs: [{ ip }], conditions: [ready] };
    await this.#machine.api.request("PATCH", `${this.#path}/status`, { status });
  }
}
