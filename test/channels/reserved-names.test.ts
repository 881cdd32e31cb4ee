import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { DASHBOARD_PATH } from "../../src/dashboard/dashboard.js";
import type { OutboxHost } from "../../src/endpoint/outbox-relay.js";
import { channel, createEndpoint, type Endpoint, presence, socket } from "../../src/index.js";
import { createPublisher } from "../../src/publisher.js";
import { connect } from "../../src/testing/index.js";
import { buildDashboardPage } from "../support/monitoring/dashboard-build.js";
import { until } from "../support/wait.js";

beforeAll(buildDashboardPage);

const key = "key-of-at-least-20-bytes";
const names = z.object({ topic: z.string(), event: z.string().default("said") });
const reserved = { code: "name_reserved" };
const done = { code: "done" };

/** The code of the error that a call throws. */
function outcomeOf(call: () => unknown): { code: string } {
  try {
    call();
    return done;
  } catch (cause) {
    return { code: Object(cause).code };
  }
}

/** An application that takes topics and events from its users wherever it can. */
async function open() {
  const announcements: object[] = [];
  const people = presence({
    handleMetas: (_topic, { joins }, _presences, node) => {
      for (const name of Object.keys(joins)) {
        announcements.push(outcomeOf(() => node.broadcast(name, "said", {})));
        announcements.push(outcomeOf(() => node.localBroadcast(name, "said", {})));
      }
    },
  });

  const plain = channel<Record<string, object>>()
    .history("said")
    .join(() => {})
    .on("watch", names, (ch, { topic }) => outcomeOf(() => ch.subscribe(topic)))
    .on("send", names, (ch, { topic, event }) => outcomeOf(() => ch.broadcast(event, {}, topic)))
    .on("appear", names, (ch, { topic }) => ({ result: people.track(ch, topic, "ada", {}) }))
    .on("announce", names, (ch, { topic }) => ({ result: people.track(ch, topic, {}) }));
  const game = channel<Record<string, object>>()
    .state(() => ({ cards: ["ace"] }))
    .join(() => {})
    .action("shout", names, (room, { event }) => outcomeOf(() => room.broadcast(event, {})))
    .on("show", names, (ch, { event }) => outcomeOf(() => ch.push(event, {})))
    .onOther((ch, event) => outcomeOf(() => ch.broadcast(event, {})));
  const app = socket({ connect: ({ params }) => ({ id: params.id }), id: ({ assigns }) => assigns.id })
    .channel("game:*", game)
    .channel("phx_own:*", plain)
    .channel("*", plain);

  let outbox: OutboxHost | undefined;
  const endpoint: Endpoint = createEndpoint({
    sockets: { "/socket": app, "/plain": socket().channel("*", plain) },
    presence: people,
    api: {
      keys: [key],
      authorize: () => ({ anonymous: true, actions: ["broadcast"], topics: ["*"], events: ["*"] }),
    },
    outbox: {
      start: async (host) => {
        outbox = host;
      },
      stats: undefined,
      stop: async () => {},
    },
    logger: false,
  });
  onTestFinished(() => endpoint.stop());
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1", dashboardToken: key });

  async function enter(topic: string, path = "/socket") {
    const handle = (await connect(endpoint, { path })).channel(topic);
    await handle.join();
    return handle;
  }

  const url = `http://127.0.0.1:${port}/api`;
  async function request(path: string, body?: object, bearer = key) {
    const post = body && { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(`${url}/${path}`, {
      headers: { authorization: `Bearer ${bearer}` },
      ...post,
    });
    return response.status;
  }

  const relay = (topic: string, event: string) => outbox?.send({ id: "1", topic, event, payload: "{}" });
  return { endpoint, url, enter, request, relay, announcements };
}

describe.each(["phx_room:game:1", "phx_dashboard:view"])("the internal topic %s", (topic) => {
  it.each(["chat:1", "phx_own:1"])("is out of reach for a channel in %s", async (own) => {
    const { enter } = await open();
    const ada = await enter(own);

    expect(await ada.push("watch", { topic })).toEqual(reserved);
    expect(await ada.push("send", { topic })).toEqual(reserved);
  });

  it("is out of reach for presence", async () => {
    const { enter, announcements } = await open();
    const ada = await enter("chat:1");

    expect(await ada.push("appear", { topic })).toEqual({ result: { ok: false, reason: "unauthorized" } });

    await ada.push("announce", { topic });
    await until(() => announcements.length > 0, "handleMetas was called");
    expect(announcements).toEqual([reserved, reserved]);
  });

  it("is out of reach for the endpoint", async () => {
    const { endpoint } = await open();

    expect(outcomeOf(() => endpoint.subscribe(topic, () => {}))).toEqual(reserved);
    expect(outcomeOf(() => endpoint.broadcast(topic, "said", {}))).toEqual(reserved);
    expect(outcomeOf(() => endpoint.localBroadcast(topic, "said", {}))).toEqual(reserved);
    expect(outcomeOf(() => endpoint.disconnect(topic))).toEqual(reserved);
    expect(outcomeOf(() => endpoint.room(topic))).toEqual({ code: "room_unknown" });
    await expect(endpoint.history(topic)).rejects.toMatchObject(reserved);
  });

  it("can neither be joined, nor be the id of a socket", async () => {
    const { endpoint, enter } = await open();

    await expect(enter(topic)).rejects.toThrow("unmatched topic");
    await expect(connect(endpoint, { params: { id: topic } })).rejects.toMatchObject({ status: 403 });
  });

  it("is out of reach for other processes", async () => {
    const { url, request, relay } = await open();

    for (const read of ["history", "presence", "state"]) expect(await request(`${read}/${topic}`)).toBe(400);
    expect(await request(`call/${topic}`, { action: "shout" })).toBe(400);
    expect(await request("disconnect", { id: topic })).toBe(400);
    await expect(createPublisher({ url, key }).broadcast(topic, "said", {})).rejects.toThrow("topic");
    expect(await relay(topic, "said")).toContain("cannot join");
  });
});

it("a topic with phx_ belongs to the application if the pattern of its channel has the prefix", async () => {
  const { endpoint, enter } = await open();
  const topic = "phx_own:1";

  expect(await (await enter(topic)).push("send", { topic })).toEqual(done);
  expect(await (await enter("chat:1")).push("watch", { topic })).toEqual(done);
  expect((await endpoint.history(topic)).messages).toHaveLength(1);
});

describe("room_gap", () => {
  const gap = { topic: "game:1", event: "room_gap", payload: {} };

  it.each(["room_gap", "show", "shout"])(
    "cannot be sent by the room's channel, with a push of %s",
    async (event) => {
      const { enter } = await open();

      expect(await (await enter("game:1")).push(event, gap)).toEqual(reserved);
    },
  );

  it("cannot be sent by a channel of a socket that has no rooms", async () => {
    const { enter } = await open();

    expect(await (await enter("game:1", "/plain")).push("send", gap)).toEqual(reserved);
  });

  it("cannot be sent by the endpoint, the dashboard or the outbox", async () => {
    const { endpoint, relay } = await open();
    const operator = await connect(endpoint, { path: DASHBOARD_PATH, token: key });
    const view = operator.channel("phx_dashboard:view");
    await view.join();

    expect(outcomeOf(() => endpoint.broadcast(gap.topic, gap.event, {}))).toEqual(reserved);
    expect(outcomeOf(() => endpoint.localBroadcast(gap.topic, gap.event, {}))).toEqual(reserved);
    await expect(view.push("publish", gap)).rejects.toThrow("room_gap");
    expect(await relay(gap.topic, gap.event)).toContain("room_gap");
  });

  it.each([key, "token-of-a-user"])("fails a whole request to the HTTP API with %s", async (bearer) => {
    const { endpoint, request } = await open();
    const messages = [{ topic: "chat:1", event: "said", payload: {} }, gap];

    expect(await request("broadcast", { messages }, bearer)).toBe(400);
    expect((await endpoint.history("chat:1")).messages).toEqual([]);
  });

  it("is an event of the application in a topic without state", async () => {
    const { enter } = await open();
    const ada = await enter("chat:1");

    await ada.push("send", { ...gap, topic: "chat:1" });

    expect(await ada.received("room_gap")).toEqual([{}]);
  });
});
