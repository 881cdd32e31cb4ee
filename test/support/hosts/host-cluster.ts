import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../wait.js";
import { Chronicle } from "./chronicle.js";
import type { Host, HostNetwork } from "./host-network.js";
import { HostNode } from "./host-node.js";

const nameOf = (text: string): string | undefined => / node=(\S+)/.exec(text)?.[1];

/** Nodes on the hosts of one network. */
export class HostCluster {
  readonly network: HostNetwork;
  readonly chronicle: Chronicle;
  readonly secret = randomBytes(32).toString("base64");
  /** All nodes that were started, in order. */
  readonly all: HostNode[] = [];
  /** Stands for a database that all hosts reach. It has a store for each secret. */
  readonly #stores = mkdtempSync(join(tmpdir(), "simurgh-stores-"));

  constructor(network: HostNetwork, title: string) {
    this.network = network;
    this.chronicle = new Chronicle(title, () => this.all);
  }

  /** Starts a node. Does not wait until it is ready. */
  start(host: Host, args: readonly string[], secret = this.secret, label?: string): HostNode {
    const storeFolder = join(this.#stores, Buffer.from(secret).toString("hex"));
    const node = new HostNode(host, args, secret, storeFolder, label);
    this.all.push(node);
    return node;
  }

  /** Kills all nodes, prints the timeline and removes the network. */
  async close(): Promise<void> {
    this.chronicle.end();
    await Promise.all(this.all.map((node) => node.kill()));
    this.chronicle.publish();
    rmSync(this.#stores, { recursive: true });
    await this.network.close();
  }

  /** Waits until each of these nodes has a direct link to each other one. */
  async untilDirect(nodes: readonly HostNode[]): Promise<void> {
    await this.untilWhole(nodes);
    const isDirect = async () =>
      (await Promise.all(nodes.map((node) => node.view()))).every(({ stats }) => stats.links_relayed === 0);
    await until(isDirect, "all links are direct", 20_000);
    await this.untilWhole(nodes);
  }

  /** Waits until each of these nodes lists exactly the others. */
  async untilWhole(nodes: readonly HostNode[], timeoutMs = 20_000): Promise<void> {
    const names = await Promise.all(nodes.map((node) => node.name()));
    await until(
      async () => {
        const views = await Promise.all(nodes.map((node) => node.view()));
        return views.every((view) => sameNames([...view.nodes, view.name], names));
      },
      `${nodes.map(({ label }) => label).join(", ")} list each other`,
      timeoutMs,
    );
  }

  /**
   * Waits until each of `nodes` has logged the loss of each of `gone`. Returns the milliseconds from `sinceMs` to the
   * last one.
   */
  async untilLost(nodes: readonly HostNode[], gone: readonly HostNode[], sinceMs: number): Promise<number> {
    const names = await Promise.all(gone.map((node) => node.name()));
    const lost = await until(
      () => {
        const events = nodes.flatMap((node) => {
          const lines = [...node.since(sinceMs, "mesh node lost"), ...node.since(sinceMs, "mesh node left")];
          return names.map((name) => lines.find(({ text }) => nameOf(text) === name));
        });
        // `every` would not narrow the type of these events.
        return events.includes(undefined) ? undefined : events.map((event) => event?.atMs ?? 0);
      },
      `${nodes.map(({ label }) => label).join(", ")} have lost ${gone.map(({ label }) => label).join(", ")}`,
      20_000,
    );
    return Math.max(...lost) - sinceMs;
  }

  /** The milliseconds from `sinceMs` to the last new link of these nodes. */
  lastUp(nodes: readonly HostNode[], sinceMs: number): number {
    const ups = nodes.flatMap((node) => node.since(sinceMs, "mesh node up").map(({ atMs }) => atMs));
    return Math.max(...ups) - sinceMs;
  }

  /** The log lines of these nodes since `sinceMs` that start with `beginning`, as `h1: text`. */
  lines(nodes: readonly HostNode[], sinceMs: number, beginning: string): string[] {
    return nodes.flatMap((node) =>
      node.since(sinceMs, beginning).map(({ text }) => `${node.label}: ${text}`),
    );
  }
}

function sameNames(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && b.every((name) => a.includes(name));
}

/** Formats a duration for the summary. */
export const seconds = (ms: number): string => `${(ms / 1000).toFixed(2)} s`;
