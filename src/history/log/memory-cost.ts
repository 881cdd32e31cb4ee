/**
 * What the history needs in memory beside the payloads, in bytes. `test/servers/history/history-memory.test.ts` compares these numbers with the
 * heap of a process.
 */

/** A topic with an empty log. */
export function topicCost(name: string): number {
  return 1_200 + name.length;
}

/** An entry of a log with its id, also after its payload was dropped. */
export const entryBytes = 270;

/** The objects that hold a payload. */
export const payloadOverheadBytes = 230;
