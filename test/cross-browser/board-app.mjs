import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

const folder = process.env.BOARD_FOLDER ?? "";

const html = `<!doctype html><link rel="icon" href="data:,"><body><script src="/page.js"></script>`;
const worker = `
  oninstall = (event) => event.waitUntil(caches.open("page").then((cache) => cache.addAll(["/", "/page.js"])));
  onfetch = (event) => event.respondWith(caches.match(event.request).then((found) => found ?? fetch(event.request)));`;

/**
 * A board whose cards would show a repeated action, and its page. `BOARD_FOLDER` has the page's script. A node doesn't start while that
 * folder has a file with its name.
 *
 * @type {import("../../src/endpoint/app-host.js").App}
 */
export default async function boardApp({ name }) {
  while (existsSync(join(folder, name))) await pause(20);

  const board = channel()
    .state(() => ({ cards: /** @type {string[]} */ ([]) }))
    .join(() => ({ node: name }))
    .action("add", z.object({ title: z.string() }), ({ state }, { title }) => {
      if (title === "forbidden") return error({ reason: "not allowed" });

      state.cards.push(title);
      return undefined;
    });

  const app = socket({
    connect: ({ params }) => ({ user: String(params.user) }),
    user: ({ assigns }) => assigns.user,
    identity: () => null,
  }).channel("board", board);

  return createEndpoint({
    drain: { noticeMs: 500 },
    sockets: { "/socket": app },
    http: (request, response) => {
      const script = request.url === "/worker.js" ? worker : readFileSync(join(folder, "page.js"));

      if (request.url === "/") response.setHeader("content-type", "text/html; charset=utf-8").end(html);
      else response.setHeader("content-type", "text/javascript").end(script);
    },
  });
}
