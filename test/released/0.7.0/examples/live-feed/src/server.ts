import { fileURLToPath } from "node:url";
import serveStatic from "serve-static";
import { channel, createEndpoint, socket } from "simurgh";
import { followMarket, type Tick } from "./market.js";

const prices = new Map<string, Tick>();

const feed = channel<{ tick: Tick }>()
  .latest("tick", (tick) => tick.symbol)
  .join((ch) => {
    ch.afterJoin(() => {
      for (const tick of prices.values()) ch.push("tick", tick);
    });
  });

const app = socket().channel("prices", feed);
export type App = typeof app;

const page = serveStatic(fileURLToPath(new URL("../dist/web", import.meta.url)));
const endpoint = createEndpoint({
  sockets: { "/socket": app },
  http: (request, response) => page(request, response, () => response.writeHead(404).end()),
});

// Every node follows the market, so each one tells only its own clients.
followMarket((tick) => {
  prices.set(tick.symbol, tick);
  endpoint.localBroadcast("prices", "tick", tick);
});

await endpoint.listen(4000);
