// server.ts
import { channel, createEndpoint, error, socket } from "simurgh";
import { phoenixToken, phoenixTokenVerifier } from "simurgh";

const tokens = phoenixToken({ secret: process.env.SECRET_KEY_BASE ?? "", salt: "user" });
const verifier = phoenixTokenVerifier({ tokens });

const users = socket({
  auth: { verifier },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
});

{
const token = tokens.sign({ sub: "user-42", name: "Ada" });
}

// server.ts
type Events = { note: { text: string } };
type Assigns = { user: string };

const inbox = channel<Events, Assigns>().join((ch) => {
  if (ch.topic !== `inbox:${ch.assigns.user}`) return error({ reason: "unauthorized" });
});

const endpoint = createEndpoint({ sockets: { "/socket": users.channel("inbox:*", inbox) } });
await endpoint.listen(4000);

{
endpoint.revoke({ user: "ada" });
}

{
await endpoint.revokeAndWait({ user: "ada" });
}