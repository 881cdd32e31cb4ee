import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";

export const MIB = 1_048_576;

/** Megabytes for this process, if it shares the memory of its machine or container with others. */
export const MEMORY_VARIABLE = "SIMURGH_MEMORY_MB";

/** The memory of the machine, or the limit of the container. */
export function machineMemoryBytes(): number {
  // An unknown limit is 0 or undefined.
  return Math.min(totalmem(), process.constrainedMemory?.() || Number.POSITIVE_INFINITY);
}

/** The memory of the machine or container, or less: {@link MEMORY_VARIABLE}. */
export function availableMemoryBytes(): number {
  const chosenBytes = Number(process.env[MEMORY_VARIABLE]) * MIB;
  return chosenBytes > 0 ? Math.min(chosenBytes, machineMemoryBytes()) : machineMemoryBytes();
}

/** The memory that the default limits count on. Node gives half of a small machine to its heap, and aborts when that is full. */
export function usableMemoryBytes(): number {
  // Bun's heap has no fixed limit.
  if (process.versions.bun !== undefined) return availableMemoryBytes();

  return Math.min(availableMemoryBytes(), 2 * getHeapStatistics().heap_size_limit);
}
