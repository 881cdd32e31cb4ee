import { fitToMemory, fullDefaultsNeed } from "../options/memory-defaults.js";
import { usableMemoryBytes } from "./memory.js";

interface QueueLimit {
  readonly queueBytesMax: number;
}

/** Fits the default of an engine's queue to the memory of the process. The largest message still fits into the queue. */
export function fitQueueToMemory<Limits extends QueueLimit>(
  limits: Limits,
  given: Partial<QueueLimit> | undefined,
  messageBytesMax: number,
): Limits {
  const { queueBytesMax } = fitToMemory(limits, given, fullDefaultsNeed.engine, usableMemoryBytes());
  return { ...limits, queueBytesMax: Math.max(queueBytesMax, messageBytesMax) };
}
