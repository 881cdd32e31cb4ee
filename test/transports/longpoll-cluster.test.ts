import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { memoryEngine } from "../support/engines/memory-engine.js";
import { meshEngine } from "../support/engines/pubsub-engines.js";
import { longPollCases } from "../support/transports/longpoll-cases.js";
import { startPolling } from "../support/transports/poll-client.js";

describe.each([memoryEngine(), meshEngine])("long poll across nodes with $engine", longPollCases);

const users = socket();
const room = channel<AnyEvents>()
  .join(() => {})
  .on("ping", (_ch, payload) => payload);
const join = ["1", "1", "room:1", "phx_join", {}];

describe("a long-poll message above the size limit of the PubSub engine", () => {
  const start = useEndpoints();

  it("gets a 413 in a POST request to another node, and ends the session in a poll there", async () => {
    const made = await memoryEngine().createCluster();
    const sockets = {
      "/socket": {
        socket: users.channel("room:*", room),
        longpoll: true,
        websocket: { frameBytesMax: 2_000_000 },
      },
    };
    const node = (name: string) =>
      start({ sockets, pubsub: made.createAdapter(), secretKeyBase: "x".repeat(20), name });
    const one = await node("n1@test");
    const two = await node("n2@test");
    const client = await startPolling(one.port);
    await client.post(join);
    await client.get();
    const large = ["1", "2", "room:1", "ping", "x".repeat(1_100_000)];
    expect((await client.post(large, two.port)).status).toBe(413);
    expect((await client.post(large)).status).toBe(200);
    expect((await client.get(two.port)).status).toBe(500);
    expect(one.endpoint.stats().connections).toBe(0);
  });
});
