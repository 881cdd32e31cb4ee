/** One writer that waits until each key is saved, and one reader. */

import * as Y from "yjs";
import type { BenchStore } from "../rooms/actions/stores.js";
import { until } from "../support/until.js";
import { areEqual, writersDoc } from "./documents.js";
import type { Editor, OpenEditor } from "./editors.js";
import type { Server } from "./server.js";
import { Typist } from "./typist.js";

/** The edits that the reader misses before it reconnects. */
export const MISSED_EDITS = 100;

export interface Contestant {
  readonly name: string;
  readonly server: Server;
  readonly open: OpenEditor;
}

export interface Plan {
  readonly topic: string;
  readonly content: Uint8Array;
  readonly edits: number;
}

/** What all edits of a session have cost, and the sizes before its last edit. */
export type Result = Awaited<ReturnType<typeof measureSession>>;

export async function measureSession({ server, open }: Contestant, store: BenchStore, plan: Plan) {
  const { topic, content, edits } = plan;
  const port = await server.port();
  const writer = await open(port, topic, writersDoc(content));
  await writer.saved();
  await server.flush(topic);

  const reader = await open(port, topic, new Y.Doc());
  await untilEqual(reader, writer);

  const typist = new Typist(writer.doc.getText());
  const costs = { readerBytes: 0, serverCpuS: 0, databaseCpuS: 0, longestSaveMs: 0 };

  async function type(count: number): Promise<void> {
    for (let edit = 0; edit < count; edit++) {
      typist.press();
      const pressedMs = performance.now();
      await writer.saved();
      costs.longestSaveMs = Math.max(costs.longestSaveMs, performance.now() - pressedMs);
    }
  }

  async function addCosts(work: () => Promise<void>): Promise<void> {
    const before = { bytes: reader.line.bytes, databaseS: await store.cpuS(), cpuS: await server.cpuS() };
    await work();
    await untilEqual(reader, writer);

    costs.serverCpuS += (await server.cpuS()) - before.cpuS;
    costs.databaseCpuS += (await store.cpuS()) - before.databaseS;
    costs.readerBytes += reader.line.bytes - before.bytes;
  }

  await addCosts(async () => {
    await type(edits - 1);
    await server.flush(topic);
  });

  // If the last edit causes a compaction, the state is now at its largest.
  const sizes = {
    documentBytes: Y.encodeStateAsUpdate(writer.doc).length,
    storedBytes: await server.storedBytes(topic),
    joinBytes: await measureJoin(await open(port, topic, new Y.Doc()), writer),
  };

  await addCosts(() => type(1));
  const session = { ...costs, ...sizes, compactions: reader.compactions() };

  reader.line.deafen();
  await type(MISSED_EDITS);
  const reconnectBytes = await measureReconnect(reader, writer);

  await server.flush(topic);
  reader.close();
  writer.close();
  return { ...session, reconnectBytes };
}

async function measureJoin(newcomer: Editor, writer: Editor): Promise<number> {
  await untilEqual(newcomer, writer);
  const { bytes } = newcomer.line;

  newcomer.close();
  return bytes;
}

async function measureReconnect(reader: Editor, writer: Editor): Promise<number> {
  if (areEqual(reader.doc, writer.doc)) throw new Error("the reader has missed nothing");

  reader.line.cut();
  await untilEqual(reader, writer);
  return reader.line.bytesOfLatestConnection;
}

async function untilEqual(reader: Editor, writer: Editor): Promise<void> {
  await until(() => areEqual(reader.doc, writer.doc), "the reader has the writer's document");
  await reader.saved();
}
