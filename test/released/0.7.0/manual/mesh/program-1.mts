import { mesh } from "simurgh";

const pubsub = mesh({
  secret: process.env.SIMURGH_SECRET,
  listen: { host: "10.0.0.1", port: 7000 },
  peers: ["n2@10.0.0.2:7000", "10.0.0.3:7000"],
});
