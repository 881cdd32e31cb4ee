import type { IPod } from "kubernetes-models/v1";
import type { HostNetwork } from "../hosts/host-network.js";
import type { Machine } from "./pod-container.js";
import { RunningPod } from "./running-pod.js";

/** Stands in for the kubelet of one machine. Each pod gets the next host of the network. */
export class Kubelet {
  readonly #machine: Machine;
  readonly #network: HostNetwork;
  /** By uid. */
  readonly #pods = new Map<string, RunningPod>();
  /** Containers that have not started, have crashed or have not stopped. */
  readonly failures: string[] = [];

  constructor(machine: Machine, network: HostNetwork) {
    this.#machine = machine;
    this.#network = network;
  }

  /** All pods so far, the oldest first. */
  get pods(): RunningPod[] {
    return [...this.#pods.values()];
  }

  /** Offers the machine to the scheduler, and one volume to claims. */
  async register(): Promise<void> {
    const { api, folder } = this.#machine;

    await api.request("POST", "/api/v1/nodes", {
      metadata: { name: "machine" },
      status: { capacity: { cpu: "16", memory: "32Gi", pods: "100" } },
    });
    await api.request("POST", "/api/v1/persistentvolumes", {
      metadata: { name: "disk" },
      spec: { capacity: { storage: "100Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path: folder } },
    });
  }

  /** Starts the pods that the scheduler has placed, and stops those that were deleted. */
  async sync(): Promise<void> {
    for (const pod of await this.#machine.api.list<IPod>(
      "/api/v1/pods?fieldSelector=spec.nodeName=machine",
    )) {
      const { uid = "", deletionTimestamp } = pod.metadata ?? {};
      const running = this.#pods.get(uid) ?? this.#start(uid, pod);
      running.isDeleted = deletionTimestamp !== undefined;
    }
  }

  async stop(): Promise<void> {
    for (const pod of this.pods) await pod.container?.kill();
  }

  #start(uid: string, pod: IPod): RunningPod {
    const running = new RunningPod(pod, this.#network.host(this.#pods.size + 1), this.#machine);
    this.#pods.set(uid, running);

    running.run().catch((error: unknown) => this.failures.push(`${running.name}: ${error}`));
    return running;
  }
}
