import { randomUUID } from "node:crypto";
import { jwt } from "simurgh/jwt";
import { watchWire } from "../cluster/wire.js";
import { serve } from "../process.js";
import { createStore } from "../rooms/actions/create-store.js";
import { importVersion } from "../versions.js";

const secret = "the secret of a bench, long enough for tokens";
const [entry = "", url = "", schema = "", ...peers] = process.argv.slice(2);
const storePort = Number(new URL(url).port || 5_432);

const wire = watchWire();
const { createEndpoint, lineLogger, mesh, socket } = await importVersion();

const pubsub = mesh({ secret, peers });
const endpoint = createEndpoint({
  sockets: { "/socket": socket({ auth: { verifier: jwt({ secret, issuer: "bench", audience: "bench" }) } }) },
  pubsub,
  store: await createStore(entry, "postgres", url, schema),
  logger: lineLogger({ level: "error" }),
});

serve(async ({ ask, count }) => {
  if (ask === "start") {
    await endpoint.listen({ port: 0, host: "127.0.0.1" });
    return `${pubsub.address?.host}:${pubsub.address?.port}`;
  }
  if (ask === "revoke") {
    await Promise.all(
      Array.from({ length: Number(count) }, () => endpoint.revokeAndWait({ user: randomUUID() })),
    );
    return undefined;
  }

  // What this node sends to the mesh counts at its receiver.
  const { sent, received } = wire();
  return received + sent - wire([storePort]).sent;
});
