import { createEndpoint, mesh, socket } from "simurgh";
import { gossip } from "simurgh/discovery";

const secret = process.env.SIMURGH_SECRET ?? "the same secret for all workers";
const endpoint = createEndpoint({
  secretKeyBase: secret,
  pubsub: mesh({ secret, listen: { host: "127.0.0.1" }, discover: [gossip()] }),
  sockets: { "/socket": socket() },
});
await endpoint.listen({ port: 4000 });
