import { mesh } from "simurgh";
import { gossip } from "simurgh/discovery";

const pubsub = mesh({
  secret: process.env.SIMURGH_SECRET,
  listen: { host: "10.0.0.1" },
  discover: [gossip()],
});
