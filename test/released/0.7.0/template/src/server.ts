import { createEndpoint, type NodeContext, socket } from "simurgh";
import { builtPage } from "./page.ts";
import { poll } from "./poll.ts";

/** What `npm run dev` and the command `simurgh` pass to each node. */
type Settings = Pick<NodeContext, "secretKeyBase" | "store">;

export default function app(settings: Settings, page = builtPage) {
  const users = socket();

  return createEndpoint({
    sockets: { "/socket": users.channel("poll:lunch", poll) },
    store: settings.store,
    http: page,
  });
}

export type App = ReturnType<typeof app>;
