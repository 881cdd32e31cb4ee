import { TransitMap } from "../../shared/transit-map.js";
import { heapBytesOf, type Operation } from "../operations.js";
import type { RoomContext } from "../room-context.js";

interface Queued {
  readonly operation: Operation;
  /** Monotonic. A retry keeps it, as it keeps its place. */
  readonly queuedAtMs: number;
  readonly bytes: number;
}

/** The operations that wait for a commit on this node, the oldest first. One stays until a commit has its reply, whoever has made it. */
export class OperationQueue {
  readonly #context: RoomContext;
  readonly #byId = new TransitMap<string, Queued>();

  constructor(context: RoomContext) {
    this.#context = context;
  }

  get size(): number {
    return this.#byId.size;
  }

  add(operation: Operation): void {
    const { clock, memory } = this.#context;
    const waiting = this.#byId.get(operation.id);
    // With the earlier deadline, the operation could expire before those that its client has sent after it.
    if (waiting !== undefined && waiting.operation.deadlineMs >= operation.deadlineMs) return;

    const bytes = heapBytesOf(operation);
    memory.hold(bytes - (waiting?.bytes ?? 0));
    this.#byId.set(operation.id, { operation, queuedAtMs: waiting?.queuedAtMs ?? clock.monotonic(), bytes });
  }

  delete(id: string): void {
    this.#context.memory.hold(-(this.#byId.get(id)?.bytes ?? 0));
    this.#byId.delete(id);
  }

  unexpired(): Iterable<Queued> {
    this.dropExpired();
    return this.#byId.values();
  }

  /** The ids of the final tasks whose calls are in the queue. */
  callingFinalTasks(): Set<string> {
    const ids = new Set<string>();
    for (const { operation } of this.#byId.values())
      if (operation.kind === "action" && operation.finalTask !== undefined) ids.add(operation.finalTask);
    return ids;
  }

  dropExpired(): void {
    const nowMs = this.#context.clock.now();
    for (const { operation } of this.#byId.values())
      if (operation.deadlineMs < nowMs) this.delete(operation.id);
  }

  clear(): void {
    for (const { operation } of this.#byId.values()) this.delete(operation.id);
  }
}
