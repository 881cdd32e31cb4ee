import { describe, expect, it } from "vitest";
import { type AnyChannel, channel } from "../../src/channels/channel-definition.js";
import type { EndpointOptions } from "../../src/endpoint/endpoint-types.js";
import { stop } from "../../src/shared/result.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { closeFrame, connectChannels } from "../support/clients/channel-client.js";
import { memoryEngine } from "../support/engines/memory-engine.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const users = socket();

/** Two nodes of a cluster with the same channel. */
async function twoNodes(room: AnyChannel, options: Partial<EndpointOptions> = {}) {
  const cluster = await memoryEngine().createCluster();
  const sockets = { "/socket": users.channel("room:*", room) };
  const node = (name: string) => start({ sockets, name, pubsub: cluster.createAdapter(), ...options });
  return { one: await node("n1@test"), two: await node("n2@test") };
}

const room = channel<{ note: object; secret: { n: number }; stop: object }>()
  .join(() => {})
  .on("note", (ch, payload) => {
    ch.broadcast("note", { payload });
  })
  .on("secret", (ch) => {
    ch.broadcast("secret", { n: 1 });
  })
  .on("drop", (ch) => {
    ch.broadcast("secret", { n: 0 });
  })
  .on("stop_all", (ch) => {
    ch.broadcast("stop", {});
  })
  .intercept("secret", (ch, payload) => {
    if (payload.n > 0) ch.push("secret", { n: payload.n + 1 });
  })
  .intercept("stop", () => stop());

describe("a broadcast", () => {
  it("reaches all subscribers of the topic on all nodes, including the sender", async () => {
    const { one, two } = await twoNodes(room);
    const sender = await connectChannels(one.port);
    const near = await connectChannels(one.port);
    const far = await connectChannels(two.port);
    await sender.join("room:1");
    await near.join("room:1", "n");
    await far.join("room:1", "f");
    await far.join("room:2", "g");
    await sender.send("1", "2", "room:1", "note", "x");
    const frame = [null, null, "room:1", "note", { payload: "x" }];
    for (const client of [sender, near, far]) {
      expect(await client.next()).toEqual(frame);
      await client.silence();
    }
  });

  it("arrives complete at the sizes where the frame header becomes longer", async () => {
    const { one } = await twoNodes(room);
    const client = await connectChannels(one.port);
    await client.join("room:1");
    const emptyLength = JSON.stringify([null, null, "room:1", "note", { x: "" }]).length;
    for (const length of [125, 126, 127, 65_535, 65_536]) {
      const payload = { x: "x".repeat(length - emptyLength) };
      one.endpoint.broadcast("room:1", "note", payload);
      expect(await client.next()).toEqual([null, null, "room:1", "note", payload]);
    }
  });

  it("arrives in order when large broadcasts fill the queue of the compressor", async () => {
    const sockets = {
      "/socket": { socket: users.channel("room:*", room), websocket: { compress: true } },
    };
    const { endpoint, port } = await start({ sockets });
    const client = await connectChannels(port);
    await client.join("room:1");
    const payloads = [200_000, 1, 2, 200_000, 300, 1].map((length) => ({ x: "x".repeat(length) }));
    for (const payload of payloads) {
      endpoint.broadcast("room:1", "note", payload);
      // Messages of one turn are written together.
      await new Promise((resolve) => setImmediate(resolve));
    }
    for (const payload of payloads) {
      expect(await client.next()).toEqual([null, null, "room:1", "note", payload]);
    }
  });

  it("of an intercepted event can be changed or dropped by each channel, or stop it", async () => {
    const { one, two } = await twoNodes(room);
    const near = await connectChannels(one.port);
    const far = await connectChannels(two.port);
    await near.join("room:1");
    await far.join("room:1", "f");
    await near.send("1", "2", "room:1", "secret", {});
    expect(await near.next()).toEqual(["1", null, "room:1", "secret", { n: 2 }]);
    expect(await far.next()).toEqual(["f", null, "room:1", "secret", { n: 2 }]);
    await near.send("1", "3", "room:1", "drop", {});
    await near.silence();
    await near.send("1", "4", "room:1", "stop_all", {});
    expect(await near.next()).toEqual(closeFrame("1", "room:1"));
    expect(await far.next()).toEqual(closeFrame("f", "room:1"));
  });

  it("from the endpoint reaches all nodes, or only its own node with localBroadcast", async () => {
    const { one, two } = await twoNodes(room);
    const near = await connectChannels(one.port);
    const far = await connectChannels(two.port);
    await near.join("room:1");
    await far.join("room:1");
    one.endpoint.broadcast("room:1", "note", { from: "endpoint" });
    expect(await near.next()).toEqual([null, null, "room:1", "note", { from: "endpoint" }]);
    expect(await far.next()).toEqual([null, null, "room:1", "note", { from: "endpoint" }]);
    one.endpoint.localBroadcast("room:1", "note", { from: "here" });
    expect(await near.next()).toEqual([null, null, "room:1", "note", { from: "here" }]);
    await far.silence();
    expect(() => one.endpoint.broadcast("room:1", "note", [1] as never)).toThrow(/payload_not_object/);
    expect(() => one.endpoint.broadcast("room:1", "e".repeat(256), new Uint8Array())).toThrow(
      /field_too_long/,
    );
  });
});

describe("the subscription of an endpoint", () => {
  it("receives events from all nodes, even after the listener has thrown", async () => {
    const { one, two } = await twoNodes(room);
    const { topics } = one.endpoint.stats().pubsub;
    const received: unknown[] = [];
    const end = one.endpoint.subscribe("news", (message) => {
      received.push(message);
      throw new Error("listener failed");
    });
    two.endpoint.broadcast("news", "flash", { x: 1 });
    one.endpoint.broadcast("news", "flash", { x: 2 });
    await until(() => received.length === 2, "both events have arrived");
    end();
    end();
    one.endpoint.broadcast("news", "flash", { x: 3 });
    expect(received).toEqual([1, 2].map((x) => ({ topic: "news", event: "flash", payload: { x } })));
    expect(one.endpoint.stats().pubsub.topics).toBe(topics);
  });
});
