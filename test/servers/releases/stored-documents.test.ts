/** A Yjs document that a release has stored opens in every later release. `test/fixtures/releases/write-document.ts` has written it. */

import { describe, expect, it, onTestFinished } from "vitest";
import * as Y from "yjs";
import { connect } from "../../../src/client-node.js";
import * as yjs from "../../../src/yjs.js";
import { documentProvider } from "../../../src/yjs-client.js";
import { psql } from "../../support/postgres/postgres.js";
import { readStored, releasesWithDocuments } from "../../support/releases/releases.js";
import { thisRelease } from "../../support/releases/stored-app.js";
import { documentApp, documentTopic, loadedText, typedText } from "../../support/releases/stored-document.js";
import { requireServer } from "../../support/servers.js";
import { type LastingStore, lastingStores } from "../../support/stores/lasting-stores.js";
import { until } from "../../support/wait.js";

const contentOf = (doc: Y.Doc | undefined) => ({
  text: doc?.getText().toDelta(),
  meta: doc?.getMap("meta").toJSON(),
});

/** The stored document, with more text at its end. */
const contentWith = (added: string) => ({
  text: [
    { insert: "Minutes", attributes: { bold: true } },
    { insert: loadedText.slice("Minutes of a long meeting".length) + typedText + added },
  ],
  meta: { title: "😀" },
});

/** Starts a node of today on what a release has stored. */
async function startOn(version: string, { name, file, start, open }: LastingStore, folder = "") {
  const server = await start();
  onTestFinished(() => server.end());

  await server.restore(readStored(version, folder + file));
  if (name === "postgres") await psql(server.address, thisRelease.installSql());

  const errors: string[] = [];
  const logger = { debug() {}, info() {}, warn() {}, error: (message: string) => void errors.push(message) };
  const saved: Y.Doc[] = [];
  const endpoint = documentApp(
    { ...thisRelease, ...yjs },
    { store: open(thisRelease, server.address), logger },
    { save: (_topic, doc) => saved.push(doc) },
  );
  const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => endpoint.stop());

  return { endpoint, port, saved, errors };
}

async function openTab(port: number, doc: Y.Doc, topic = documentTopic): Promise<Y.Doc> {
  const client = connect(`ws://127.0.0.1:${port}/socket`);
  const provider = documentProvider(client, topic, { doc });
  onTestFinished(() => {
    provider.destroy();
    client.disconnect();
  });

  await until(() => provider.isSynced && !provider.hasUnsavedChanges, "the tab is in sync");
  return doc;
}

describe.each(releasesWithDocuments)("the document of release %s", (version) => {
  for (const lasting of lastingStores) {
    const { name, program } = lasting;

    it.skipIf(program !== undefined && requireServer(program).missing)(`opens in ${name}`, async () => {
      const { endpoint, port, saved, errors } = await startOn(version, lasting);

      await until(() => saved.length > 0, "the node has found the save that was due");
      expect(contentOf(saved[0])).toEqual(contentWith(""));
      expect(contentOf(await openTab(port, new Y.Doc()))).toEqual(contentWith(""));

      // The tab that wrote the document has stayed open through the upgrade, and was edited offline.
      const oldTab = new Y.Doc();
      Y.applyUpdate(oldTab, Buffer.from(JSON.parse(readStored(version, "tabs.json"))[name], "base64"));
      oldTab.getText().insert(oldTab.getText().length, "The end.");
      await openTab(port, oldTab);

      expect(contentOf(await yjs.readDocument(endpoint.room(documentTopic)))).toEqual(
        contentWith("The end."),
      );
      expect(errors).toEqual([]);
    });
  }
});

describe("the document of release 0.4.0, which is a plain list of updates", () => {
  for (const lasting of lastingStores) {
    const { name, program } = lasting;

    it.skipIf(program !== undefined && requireServer(program).missing)(`opens in ${name}`, async () => {
      const { endpoint, port, errors } = await startOn("0.4.0", lasting, "document/");
      const text = (await openTab(port, new Y.Doc(), "doc:notes")).getText();
      expect(text.toString()).toBe("Minutes of a long meeting 😀");

      text.insert(0, "The ");
      await expect
        .poll(async () => (await yjs.readDocument(endpoint.room("doc:notes")))?.getText().toString(), {
          timeout: 10_000,
        })
        .toBe("The Minutes of a long meeting 😀");
      expect(errors).toEqual([]);
    });
  }
});
