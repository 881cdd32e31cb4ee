import { describe, expect, it } from "vitest";
import { channel, refuse, socket } from "../../src/index.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { Prng } from "../support/prng.js";
import { seed } from "../support/seed.js";
import { answerTo, pieces, randomFrames, randomRequest } from "../support/transports/random-requests.js";
import { frame } from "../support/transports/raw-websocket.js";

/** Set `SIMURGH_REQUESTS` for longer runs. */
const CASES = Number(process.env.SIMURGH_REQUESTS ?? 100);

const HEARTBEAT = '[null,"first","phoenix","heartbeat",{}]';

const users = socket({
  connect: ({ params, info, authToken }) =>
    params.no === "1" ? refuse() : { seen: { params, authToken, uri: info.uri, headers: info.headers } },
});
const room = channel<AnyEvents, AssignsOf<typeof users>>()
  .join((ch) => ch.assigns.seen)
  .on("echo", (_ch, payload) => payload);
const sockets = {
  "/socket": { socket: users.channel("room:*", room), websocket: { frameBytesMax: 3_000 }, longpoll: true },
};

describe("the two readers of requests and frames", () => {
  const start = useEndpoints();

  it("give the same answers to random clients", async () => {
    const { port, endpoint } = await start({ name: "n1@test", sockets });
    const compare = async (at: number) => {
      const random = new Prng(seed + at, "requests");
      const request = randomRequest(random);
      const frames = pieces(randomFrames(random), random);
      // Node reads a request that arrives in pieces, and `ws` what follows a fragment.
      const plain = await answerTo(port, [request], [frame(HEARTBEAT), ...frames]);
      const split = await answerTo(
        port,
        [request.slice(0, 3), request.slice(3)],
        [Buffer.concat([frame("", { fin: false }), frame(HEARTBEAT, { opcode: 0 })]), ...frames],
      );
      expect(plain, `seed ${seed + at}: ${JSON.stringify(request)}`).toBe(split);
      return plain.startsWith("HTTP/1.1 101");
    };
    let accepted = 0;
    for (let at = 0; at < CASES; at += 20) {
      const results = await Promise.all(Array.from({ length: 20 }, (_, i) => compare(at + i)));
      accepted += results.filter(Boolean).length;
    }
    expect(accepted).toBeGreaterThan(CASES / 4);
    expect(endpoint.stats().callbacks_waiting).toBe(0);
  });
});
