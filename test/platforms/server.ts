/** The template's server, with what the tests of platforms need beside its poll: tokens, a chat with history and presence, and a list. */
import {
  channel,
  createEndpoint,
  type NodeContext,
  phoenixToken,
  phoenixTokenVerifier,
  presence,
  socket,
} from "simurgh";
import { z } from "zod";
import { builtPage } from "../../create-simurgh/template/src/page.js";
import { poll } from "../../create-simurgh/template/src/poll.js";

const people = presence<object>();

const chat = channel<{ new_msg: { body: string } }, { name: string }>()
  .history("new_msg")
  .join((ch) => {
    ch.afterJoin(() => {
      people.track(ch, ch.assigns.name, {});
      people.pushState(ch);
    });
  })
  .on("new_msg", z.object({ body: z.string() }), (ch, message) => ch.broadcast("new_msg", message));

const list = channel()
  .state((): { items: string[] } => ({ items: [] }))
  .join(() => {})
  .action("add", z.object({ item: z.string() }), (room, { item }) => {
    room.state.items.push(item);
    return {};
  })
  // Tells a user which instance it is connected to.
  .on("where", () => ({ port: Number(process.env.PORT) }));

export default function app(
  { secretKeyBase, store }: Pick<NodeContext, "secretKeyBase" | "store">,
  page = builtPage,
) {
  const tokens = phoenixToken({ secret: secretKeyBase, salt: "user" });
  const users = socket({
    auth: { verifier: phoenixTokenVerifier({ tokens }) },
    connect: ({ token }) => ({ name: token.subject ?? "" }),
  });

  return createEndpoint({
    sockets: { "/socket": users.channel("poll:lunch", poll).channel("chat:*", chat).channel("list:*", list) },
    store,
    presence: people,
    history: { ttlMs: 86_400_000 },
    http: (request, response) => {
      const { pathname, searchParams } = new URL(`http://localhost${request.url}`);
      const name = searchParams.get("name");

      if (pathname === "/session" && name) response.end(tokens.sign(name));
      else page(request, response);
    },
  });
}

export type App = ReturnType<typeof app>;
