/** A node with the rooms of `growth`. Arguments: the version's module, the store's name, its URL, and a place in it. */

import { randomBytes } from "node:crypto";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout as pause } from "node:timers/promises";
import * as Y from "yjs";
import { createStore } from "../rooms/actions/create-store.js";
import { type Card, cardsOf, numberAt } from "../rooms/actions/model.js";
import { QUIET_LOGGER, serveNode } from "../rooms/serve-node.js";
import { importVersion } from "../versions.js";

const HOUR_MS = 3_600_000;

const [entry = "", storeName = "", url = "", place = ""] = process.argv.slice(2);
const { channel, createEndpoint, mesh, socket } = await importVersion();
const { withDocument }: typeof import("simurgh/yjs") = await import(
  entry === "simurgh" ? "simurgh/yjs" : entry
);

const admit = (): void => {};

/** A topic has the number of cards after its first colon. */
const board = () =>
  channel<object, { name: string }>()
    .state((topic) => ({ cards: cardsOf(topic) }))
    .join(admit)
    .action("act", (room, payload) =>
      move(room.state.cards, numberAt(payload, "id"), numberAt(payload, "x")),
    );

function move(cards: Card[], id: number, x: number): void {
  const card = cards[id % cards.length];
  if (card !== undefined) card.x = x;
}

/** A few cards, and 200 KB that no compression can shorten. */
const noise = channel()
  .state((topic) => ({ cards: cardsOf(topic), noise: randomBytes(150_000).toString("base64") }))
  .join(admit)
  .action("act", (room, payload) => move(room.state.cards, numberAt(payload, "id"), numberAt(payload, "x")));

const timers = board()
  .timer("expire", admit)
  .action("set", (room, payload) => room.after(HOUR_MS, "expire", `question ${numberAt(payload, "id")}`));

const quiet = channel()
  .state(() => ({ count: 0 }), { idleMs: HOUR_MS })
  .join(admit);

function documentOf(topic: string): Y.Doc {
  const doc = new Y.Doc();
  doc.getText().insert(0, JSON.stringify(cardsOf(topic)));
  return doc;
}

let connections = 0;

const app = socket({ connect: () => ({ name: `Guest ${connections++}` }) })
  .channel("board:*", board())
  .channel(
    "view:*",
    board().view(({ cards }, { name }) => ({ cards, me: name })),
  )
  .channel("members:*", board().enter(admit))
  .channel("noise:*", noise)
  .channel("timers:*", timers)
  .channel("quiet:*", quiet)
  .channel(
    "doc:*",
    withDocument(
      channel().join(() => ({ canWrite: true })),
      { load: documentOf },
    ),
  );

const pubsub = mesh({ secret: "the secret of a bench", peers: [] });
const endpoint = createEndpoint({
  sockets: { "/socket": app },
  pubsub,
  rooms: { memoryBytesMax: 2 ** 34 },
  store: await createStore(entry, storeName, url, place),
  logger: QUIET_LOGGER,
});

async function longestTurnMs(durationMs: number): Promise<number> {
  const delays = monitorEventLoopDelay({ resolution: 1 });

  delays.enable();
  await pause(durationMs);
  delays.disable();
  return delays.max / 1e6;
}

serveNode(endpoint, pubsub, {
  longestTurn: (request) => longestTurnMs(numberAt(request, "durationMs")),
  collect: () => globalThis.gc?.(),
});
