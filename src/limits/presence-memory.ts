import type { LimitReports } from "./limit-reports.js";

/** Of the memory of the process. */
const NODE_SHARE = 1 / 16;

/** Enough for the largest awareness state in each of a hundred documents. On a small node, a connection gets only a share. */
const CONNECTION_BYTES_MAX = 8_000_000;
const CONNECTION_SHARE = 1 / 4;

/** The memory of the presences that clients set. It includes those of other nodes, because every node has a copy of each. */
export class PresenceMemory {
  bytes = 0;
  readonly #nodeBytesMax: number;
  readonly #connectionBytesMax: number;
  readonly #reports: LimitReports;

  constructor(reports: LimitReports, memoryBytes = Number.POSITIVE_INFINITY) {
    this.#reports = reports;
    this.#nodeBytesMax = memoryBytes * NODE_SHARE;
    this.#connectionBytesMax = Math.min(CONNECTION_BYTES_MAX, this.#nodeBytesMax * CONNECTION_SHARE);
  }

  /** Why a large value must be refused, if it must. `connectionBytes` includes that value. */
  refusalForConnection(topic: string, connectionBytes: number): string | undefined {
    if (connectionBytes <= this.#connectionBytesMax) return undefined;

    this.#reports.exceeded("connectionPresenceMemory", { topic, fix: "have the client set smaller values" });
    return "too much presence data on this connection";
  }

  /** The same, once `bytes` includes the value. */
  refusalForNode(topic: string): string | undefined {
    if (this.bytes <= this.#nodeBytesMax) return undefined;

    this.#reports.exceeded("presenceMemory", {
      topic,
      fix: "set smaller values, or give every node more memory",
    });
    return "too much presence data on this node";
  }
}
