/** One node, and the pages that use it. */
import { createHash } from "node:crypto";
import type { RequestListener } from "node:http";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { channel, memoryStore, refuse, socket } from "simurgh";
import { readDocument, withDocument } from "simurgh/yjs";
import { z } from "zod";
import { serveSite } from "../support/browser/client-page.js";
import { Relay } from "../support/relay.js";
import { deferred } from "../support/wait.js";

const { outputFiles } = await build({
  entryPoints: [fileURLToPath(new URL("page.ts", import.meta.url))],
  bundle: true,
  write: false,
});

const html = `<!doctype html><link rel="icon" href="data:,"><script src="/page.js"></script>
<a id="next" href="/next">next</a> <a id="slow" href="/slow">slow</a> <a id="empty" href="/empty">empty</a>
<a id="file" href="/file">file</a>`;

/** About 500 KB that don't compress. */
const createCards = () =>
  Array.from({ length: 5_000 }, (_, id) => ({
    x: 0,
    text: `🙂 ${createHash("sha512").update(String(id)).digest("base64url")}`,
  }));

export async function startSite() {
  /** The pushes to the topic `log`. */
  const events: string[] = [];
  const requests: string[] = [];
  const slowPage = deferred();

  const log = channel()
    .join()
    .onOther((_ch, event) => void events.push(event));
  const board = channel()
    .state(() => ({ cards: createCards() }))
    .join()
    .action("move", z.object({ id: z.number() }), ({ state }, { id }) => {
      const card = state.cards[id];
      if (card) card.x += 100;
    });
  const cursors = channel()
    .join()
    .presence(z.object({ x: z.number(), y: z.number() }));
  const notes = withDocument(channel().join(() => ({ canWrite: true })));

  const app = socket({
    connect: ({ params }) => (params.version === "old" ? refuse({ reason: "outdated" }) : {}),
  })
    .channel("log", log)
    .channel("board", board)
    .channel("cursors", cursors)
    .channel("doc:*", notes);

  const pages: RequestListener = async ({ url = "" }, response) => {
    requests.push(url);
    if (url === "/slow") await slowPage.promise;

    if (url === "/page.js") response.setHeader("content-type", "text/javascript").end(outputFiles[0]?.text);
    else if (url === "/empty") response.writeHead(204).end();
    else if (url === "/file") response.setHeader("content-disposition", "attachment").end("a file");
    else response.setHeader("content-type", "text/html; charset=utf-8").end(html);
  };

  const mount = { socket: app, longpoll: true, checkOrigin: ["//127.0.0.1"] };
  const sockets = { "/socket": mount, "/polling": { ...mount, websocket: false as const } };
  const { origin, endpoint } = await serveSite({ sockets, store: memoryStore() }, pages);
  const relay = await Relay.start(new URL(origin).host);

  return {
    origin,
    endpoint,
    events,
    requests,
    /** Pages load directly, so a delay doesn't give the connection more time before a page is left. */
    relay,
    socketUrl: `ws://${relay.address}/socket`,
    /** Refuses WebSockets. */
    pollingUrl: `ws://${relay.address}/polling`,
    answerSlowPage: slowPage.resolve,
    storedText: async () => (await readDocument(endpoint.room("doc:1")))?.getText().toString(),
  };
}
