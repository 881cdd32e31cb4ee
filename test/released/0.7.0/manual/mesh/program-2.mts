import { readFileSync } from "node:fs";
import { mesh } from "simurgh";

const read = (name: string) => readFileSync(`/etc/simurgh/tls/${name}`);
const pubsub = mesh({
  secret: process.env.SIMURGH_SECRET,
  listen: { host: "10.0.0.1", port: 7000 },
  tls: () => ({ cert: read("tls.crt"), key: read("tls.key"), ca: read("ca.crt") }),
});
