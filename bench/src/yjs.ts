/** A Yjs document in a room, beside Hocuspocus. Both store it in the same PostgreSQL. */

import { show } from "./figures.js";
import { type BenchStore, withStore } from "./rooms/actions/stores.js";
import { figure, median, table } from "./stats.js";
import { contentOf, STARTS, type Start } from "./yjs/documents.js";
import { openHocuspocus, openSimurgh } from "./yjs/editors.js";
import { editsUntilCompaction } from "./yjs/rehearsal.js";
import { Server } from "./yjs/server.js";
import { type Contestant, MISSED_EDITS, measureSession, type Result } from "./yjs/session.js";

const EDITS_MIN = 5_000;
const ROUNDS = 3;

/** Lets the sessions of the largest document reach a compaction too. */
const LONG = "long";

/** The rounds of one server with one document. */
interface Row {
  readonly title: string;
  readonly edits: number;
  readonly results: Result[];
}

export async function benchYjs(words: readonly string[]): Promise<void> {
  const known = [...STARTS.map(({ name }) => name), LONG];
  const unknown = words.find((word) => !known.includes(word));
  if (unknown !== undefined) throw new Error(`unknown argument ${unknown}; available: ${known.join(", ")}`);

  const named = STARTS.filter(({ name }) => words.includes(name));
  const rows: Row[] = [];
  await withStore("postgres", async (store) => {
    for (const start of named.length > 0 ? named : STARTS)
      rows.push(...(await compare(start, store, words.includes(LONG))));
  });

  const editTitles = [
    "edits",
    "compactions",
    "bytes an edit",
    "CPU µs, server",
    "CPU µs, database",
    "longest save, ms",
  ];
  show(table(["document, server", ...editTitles], rows.map(editCells)));
  show(
    table(
      ["bytes", "document", "stored", "join", `reconnect after ${MISSED_EDITS} edits`],
      rows.map(sizeCells),
    ),
  );
}

async function compare(start: Start, store: BenchStore, isLong: boolean): Promise<Row[]> {
  const content = contentOf(start);
  const isCutShort = start.hasLongCycle && !isLong;
  const edits = isCutShort ? EDITS_MIN : await editsUntilCompaction(start, content, EDITS_MIN);
  const remark = isCutShort ? `, which is too few for a compaction: add the argument ${LONG}` : "";
  console.log(`${start.title}: ${ROUNDS} rounds of ${figure(edits)} edits${remark}\n`);

  const schemas = [store.newPlace(), store.newPlace()] as const;
  const contestants: Contestant[] = [
    {
      name: "simurgh",
      server: new Server("simurgh", [start.limits, store.name, store.url, schemas[0]]),
      open: openSimurgh,
    },
    { name: "hocuspocus", server: new Server("hocuspocus", [store.url, schemas[1]]), open: openHocuspocus },
  ];
  const entries = contestants.map((contestant): Row & { contestant: Contestant } => {
    return { contestant, title: `${start.title}, ${contestant.name}`, edits, results: [] };
  });

  try {
    for (let round = 0; round < ROUNDS; round++) {
      const plan = { topic: `doc:${round}`, content, edits };
      for (const { contestant, results } of round % 2 === 0 ? entries : entries.toReversed())
        results.push(await measureSession(contestant, store, plan));
    }
    return entries;
  } finally {
    for (const { server } of contestants) await server.stop();
    for (const schema of schemas) await store.removePlace(schema);
  }
}

function medianOf({ results }: Row, key: keyof Result): number {
  return median(results.map((result) => result[key]));
}

function editCells(row: Row): string[] {
  const perEdit = (key: keyof Result) => medianOf(row, key) / row.edits;

  return [
    row.title,
    figure(row.edits),
    String(medianOf(row, "compactions")),
    figure(perEdit("readerBytes")),
    figure(perEdit("serverCpuS") * 1e6),
    figure(perEdit("databaseCpuS") * 1e6),
    figure(medianOf(row, "longestSaveMs")),
  ];
}

function sizeCells(row: Row): string[] {
  const documentBytes = medianOf(row, "documentBytes");
  const withRatio = (bytes: number) => `${figure(bytes)} (x${(bytes / documentBytes).toFixed(2)})`;

  return [
    row.title,
    figure(documentBytes),
    withRatio(medianOf(row, "storedBytes")),
    withRatio(medianOf(row, "joinBytes")),
    figure(medianOf(row, "reconnectBytes")),
  ];
}
