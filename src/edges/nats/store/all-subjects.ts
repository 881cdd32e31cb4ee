/** Answers overlap by this many subjects, because the removal of a subject moves all later ones forward. */
const OVERLAP = 1_000;

/** One answer of JetStream: up to 100,000 of the sorted subjects, from an offset on. */
export interface SubjectPage {
  readonly subjects: readonly string[];
  readonly total: number;
}

/** Has each subject that exists all the while. */
export async function allSubjects(read: (offset: number) => Promise<SubjectPage>): Promise<string[]> {
  const all: string[] = [];
  let offset = 0;

  for (;;) {
    const { subjects, total } = await read(offset);
    const sorted = subjects.toSorted();
    const lastKnown = all.at(-1) ?? "";

    const overlaps = sorted[0] !== undefined && sorted[0] <= lastKnown;
    if (offset > 0 && !overlaps) {
      offset = Math.floor(offset / 2);
      continue;
    }

    for (const subject of sorted) if (subject > lastKnown) all.push(subject);
    if (offset + sorted.length >= total) return all;

    if (sorted.length <= OVERLAP) throw new Error(`NATS names only ${sorted.length} of ${total} subjects`);
    offset += sorted.length - OVERLAP;
  }
}
