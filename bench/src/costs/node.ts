/** A node with the rooms of `costs`, on the memory store. Arguments: the folder of a built version, and a key for the HTTP API. */

import { join } from "node:path";
import * as Y from "yjs";
import { cpuSeconds, serve } from "../process.js";
import { cardsOf, numberAt } from "../rooms/actions/model.js";

const HOUR_MS = 3_600_000;

/** With its formatting, a paragraph takes about 470 bytes of the room's state. */
const PARAGRAPH = "All work and no play makes Jack a dull boy. ".repeat(7);

const [folder = "", apiKey = ""] = process.argv.slice(2);
const { channel, createEndpoint, memoryStore, socket }: typeof import("simurgh") = await import(
  join(folder, "dist/index.js")
);
const { editDocument, withDocument }: typeof import("simurgh/yjs") = await import(
  join(folder, "dist/yjs.js")
);

const nothing = (): void => {};

const counter = () =>
  channel<object, { name: string }>()
    .state(() => ({ count: 0, winner: "", givenUp: 0 }))
    .join(nothing)
    .action("count", (room) => {
      room.state.count++;
    });

const withMembers = () => counter().leave({ afterMs: HOUR_MS }, nothing);

/** The view of docs/members.md, with the counter. */
const withView = withMembers().view(({ count, winner }, _assigns, { members, member }) => ({
  count,
  winner,
  you: member?.id,
  players: members.map(({ id, assigns, isConnected }) => ({ id, name: assigns.name, isConnected })),
}));

const timers = counter()
  .timer("expire", nothing)
  .action("add", (room, payload) => {
    for (let id = 0; id < numberAt(payload, "count"); id++) room.after(HOUR_MS, "expire", `question ${id}`);
  });

const failures = counter()
  .task("send", { retryMs: 0 }, () => Promise.reject(new Error("no mail server")))
  .givenUp((room) => {
    room.state.givenUp++;
  })
  .action("add", (room, payload) => {
    for (let id = 0; id < numberAt(payload, "count"); id++) room.start("send", `mail ${id}`);
  });

const board = channel()
  .state((topic) => ({ cards: cardsOf(topic) }))
  .join(nothing)
  .action("move", (room) => {
    for (const card of room.state.cards.slice(0, 1)) card.x++;
  });

/** A topic such as `doc:text:100` has the kind of document, and its number of paragraphs. */
function documentOf(topic: string): Y.Doc {
  const [, kind, count] = topic.split(":");
  const doc = new Y.Doc();

  for (let index = 0; index < Number(count); index++) {
    if (kind === "text") {
      doc.getText().insert(doc.getText().length, PARAGRAPH.padEnd(352));
      continue;
    }

    const paragraph = new Y.XmlElement("paragraph");
    paragraph.insert(0, [new Y.XmlText(PARAGRAPH.padEnd(335))]);
    doc.getXmlFragment("default").push([paragraph]);
  }
  return doc;
}

const documents = withDocument(
  channel().join(() => ({ canWrite: true })),
  { load: documentOf },
);

let guests = 0;

const app = socket({ connect: () => ({ name: `Guest ${guests++}` }) })
  .channel("members:*", withMembers())
  .channel("view:*", withView)
  .channel("timers:*", timers)
  .channel("failures:*", failures)
  .channel("board:*", board)
  .channel("doc:*", documents);

// One client sends as fast as the node answers, which can exceed the default rates, and its share of the memory.
const limits = { messagesPerS: Number.POSITIVE_INFINITY, bytesPerS: Number.POSITIVE_INFINITY };

const endpoint = createEndpoint({
  sockets: { "/socket": { socket: app, limits } },
  rooms: { memoryBytesMax: 2 ** 34 },
  store: memoryStore(),
  // Each given-up task would log an error.
  logger: false,
});
const listening = endpoint.listen({ port: 0, host: "127.0.0.1", healthPort: 0, apiKeys: [apiKey] });

let edits = 0;

async function edit(topic: string): Promise<void> {
  await editDocument(endpoint.room(topic), (doc) => doc.getMap("meta").set("progress", edits++), {
    author: "progress",
  });
}

/** The CPU time of one `JSON.stringify` of a state. */
async function stringifyMicros(topic: string): Promise<number> {
  const times = 20;
  const state = await endpoint.room(topic).state();
  const beforeS = cpuSeconds();

  for (let time = 0; time < times; time++) JSON.stringify(state);
  return ((cpuSeconds() - beforeS) * 1e6) / times;
}

serve(async (request) => {
  const { port, healthPort } = await listening;
  const topic = String(request.topic);

  switch (request.ask) {
    case "ports":
      return { port, healthPort };
    case "cpu":
      return cpuSeconds();
    case "givenUp":
      return numberAt(await endpoint.room(topic).state(), "givenUp");
    case "stringify":
      return stringifyMicros(topic);
    case "edit":
      return edit(topic);
    default:
      throw new Error(`unknown request ${JSON.stringify(request)}`);
  }
});
