import {
  channel,
  createEndpoint,
  phoenixToken,
  phoenixTokenVerifier,
  presence,
  socket,
} from "simurgh";
import { z } from "zod";

const people = presence<object>();

const chat = channel<{ new_msg: { from: string; body: string } }, { name: string }>()
  .join((ch) => {
    ch.afterJoin(() => {
      people.track(ch, ch.assigns.name, {});
      people.pushState(ch);
    });
    return { you: ch.assigns.name };
  })
  .on("new_msg", z.object({ body: z.string() }), (ch, { body }) => {
    ch.broadcast("new_msg", { from: ch.assigns.name, body });
    return { length: body.length };
  });

// Accepts the tokens that your Phoenix application signs with
// `Phoenix.Token.sign(endpoint, "user auth", name)`.
const tokens = phoenixToken({ secret: process.env.SECRET_KEY_BASE ?? "", salt: "user auth" });
const users = socket({
  auth: { verifier: phoenixTokenVerifier({ tokens }) },
  connect: ({ token }) => ({ name: token.subject ?? "" }),
});

const endpoint = createEndpoint({
  sockets: { "/socket": users.channel("chat:*", chat) },
  presence: people,
});
await endpoint.listen({ port: 4000 });
