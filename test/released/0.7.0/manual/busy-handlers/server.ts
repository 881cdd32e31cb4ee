// server.ts
import { extname } from "node:path";
import { Piscina } from "piscina";
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";
import type countPrimes from "./primes.js";

type Work = typeof countPrimes;

const pool = new Piscina<Parameters<Work>[0], ReturnType<Work>>({
  // primes.ts next to server.ts, or primes.js after a build
  filename: new URL(`primes${extname(import.meta.url)}`, import.meta.url).href,
  maxThreads: 1,
});

const math = channel()
  .join()
  .on("count", z.object({ limit: z.number().max(1e7) }), async (_ch, { limit }) => {
    if (pool.queueSize >= 100) return error({ reason: "busy" });

    return { primes: await pool.run(limit) };
  });

const app = socket().channel("math", math);
await createEndpoint({ sockets: { "/socket": app } }).listen(4000);
