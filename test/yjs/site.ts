/** One node with documents, and the providers of its users. */
import { expect, onTestFinished, vi } from "vitest";
import * as Y from "yjs";
import { connect } from "../../src/client-node.js";
import { channel, createEndpoint, error, memoryStore, type Store, socket } from "../../src/index.js";
import { type DocumentOptions, readDocument, withDocument } from "../../src/yjs.js";
import { type DocumentProvider, documentProvider } from "../../src/yjs-client.js";
import { openRooms } from "../support/stores/room-stores.js";
import { deferred, until } from "../support/wait.js";

export const eventually = <Value>(read: () => Value) => expect.poll(read, { timeout: 15_000, interval: 10 });
export const saved = (provider: DocumentProvider) =>
  until(() => provider.isSynced && !provider.hasUnsavedChanges, "all edits are saved");
export const statesOf = ({ awareness }: DocumentProvider) => [...awareness.getStates().values()];

export function docWith(text: string): Y.Doc {
  const doc = new Y.Doc();
  doc.getText().insert(0, text);
  return doc;
}

export async function start(
  options: DocumentOptions = {},
  { store = memoryStore(), bytesMax = 1_000_000 } = {},
) {
  /** Joins wait for this. */
  let gate = Promise.resolve();
  const roles = new Map([
    ["guest", "reader"],
    ["mallory", "none"],
  ]);

  const notes = channel<object, { name: string }>().join(async (ch) => {
    await gate;
    const role = roles.get(ch.assigns.name);
    return role === "none" ? error({ reason: "unauthorized" }) : { canWrite: role !== "reader" };
  });
  const app = socket({
    connect: ({ params }) => ({ name: String(params.name) }),
    id: ({ assigns }) => `user:${assigns.name}`,
  }).channel("doc:*", withDocument(notes, options));

  const logger = { debug() {}, info() {}, warn: vi.fn(), error: vi.fn() };
  const endpoint = createEndpoint({
    sockets: { "/socket": { socket: app, websocket: { frameBytesMax: bytesMax } } },
    rooms: { stateBytesMax: bytesMax },
    store,
    logger,
  });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  onTestFinished(() => endpoint.stop());

  function clientOf(name: string) {
    const client = connect<typeof app>(`ws://127.0.0.1:${port}/socket`, { params: { name } });
    onTestFinished(() => client.disconnect());
    return client;
  }

  function open(name: string, doc?: Y.Doc, client = clientOf(name)) {
    const provider = documentProvider(client, "doc:1", { doc });
    onTestFinished(() => provider.destroy());
    return { provider, text: provider.doc.getText(), client };
  }

  return {
    endpoint,
    url: `ws://127.0.0.1:${port}/socket`,
    logger,
    roles,
    room: endpoint.room("doc:1"),
    open,
    clientOf,
    erase: () => endpoint.storedRooms.erase("doc:1"),
    stop: () => endpoint.stop(),
    storedText: async () => (await readDocument(endpoint.room("doc:1")))?.getText().toString(),
    async synced(name: string) {
      const page = open(name);
      await saved(page.provider);
      return page;
    },
    /** A client that pushes what it likes. */
    async raw(name: string) {
      const client = connect(`ws://127.0.0.1:${port}/socket`, { params: { name } });
      onTestFinished(() => client.disconnect());
      const handle = client.channel("doc:1");
      await handle.join();
      return handle;
    },
    /** Keeps a user out of the document until the returned function is called. */
    async takeOffline(name: string, provider: DocumentProvider) {
      const { promise, resolve } = deferred();
      gate = promise;
      endpoint.disconnect(`user:${name}`);
      await until(() => !provider.isSynced, "the provider is offline");
      return resolve;
    },
  };
}

/** The warnings of the client, from now until the end of the test. */
export function catchWarnings(): string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(console, "warn").mockImplementation((text) => void warnings.push(text));
  onTestFinished(() => spy.mockRestore());
  return warnings;
}

/** Resolves with a function that puts the room's present record back into the store, and tells no node. */
export async function backUp(store: Store, room: string): Promise<() => Promise<void>> {
  const rooms = await openRooms(store);
  const { record } = await rooms.read(room);
  const { version, tag } = JSON.parse(record ?? "");

  return async () => {
    const [expectedTag] = await rooms.tags([room]);
    const write = { room, expectedTag, tag, version, record: record ?? "", dueAtMs: undefined };
    const [entry = ""] = await rooms.log(room, version - 1);
    expect(await rooms.write({ ...write, entry })).toBe(true);
  };
}
