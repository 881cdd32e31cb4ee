const GIB = 2 ** 30;

/**
 * The limits whose defaults follow the memory of the process, each with the memory that its full default needs. With less, the default
 * is smaller in proportion. A buffered byte costs several bytes of memory: as text, as a frame, and as garbage.
 */
export const fullDefaultsNeed = {
  node: { bufferedBytesMax: 4 * GIB, handshakeQueueMax: GIB, halfOpenMax: GIB },
  history: { nodeBytes: GIB },
  rooms: { memoryBytesMax: 6 * GIB },
  engine: { queueBytesMax: GIB / 2 },
};

/** Reduces those of `limits` that the application has not `given`. `needs` is a group of {@link fullDefaultsNeed}. */
export function fitToMemory<Name extends string, Limits extends Readonly<Record<Name, number>>>(
  limits: Limits,
  given: Partial<Readonly<Record<NoInfer<Name>, number>>> | undefined,
  needs: Readonly<Record<Name, number>>,
  memoryBytes = Number.POSITIVE_INFINITY,
): Limits {
  const reduced: Partial<Record<Name, number>> = {};
  for (const name in needs) {
    const share = Math.min(1, memoryBytes / needs[name]);
    reduced[name] = given?.[name] ?? Math.ceil(limits[name] * share);
  }
  return { ...limits, ...reduced };
}
