import { heapBytesOf, type Operation } from "../operations.js";
import type { RoomContext } from "../room-context.js";

interface Queued {
  readonly operation: Operation;
  /** Monotonic. A retry keeps it, as it keeps its place. */
  readonly queuedAtMs: number;
}

/** The operations that wait for a commit on this node, the oldest first. One stays until a commit has its reply, whoever has made it. */
export class OperationQueue {
  readonly #context: RoomContext;
  readonly #byId = new Map<string, Queued>();

  constructor(context: RoomContext) {
    this.#context = context;
  }

  get size(): number {
    return this.#byId.size;
  }

  add(operation: Operation): void {
    const { operation: waiting, queuedAtMs = this.#context.clock.monotonic() } =
      this.#byId.get(operation.id) ?? {};
    // With the earlier deadline, the operation could expire before those that its client has sent after it.
    if (waiting !== undefined && waiting.deadlineMs >= operation.deadlineMs) return;

    this.#context.memory.hold(heapBytesOf(operation) - (waiting === undefined ? 0 : heapBytesOf(waiting)));
    this.#byId.set(operation.id, { operation, queuedAtMs });
  }

  delete(id: string): void {
    const waiting = this.#byId.get(id);
    if (waiting === undefined) return;

    this.#context.memory.hold(-heapBytesOf(waiting.operation));
    this.#byId.delete(id);
  }

  unexpired(): Iterable<Queued> {
    this.dropExpired();
    return this.#byId.values();
  }

  dropExpired(): void {
    const nowMs = this.#context.clock.now();
    for (const { operation } of this.#byId.values())
      if (operation.deadlineMs < nowMs) this.delete(operation.id);
  }

  clear(): void {
    for (const id of this.#byId.keys()) this.delete(id);
  }
}
