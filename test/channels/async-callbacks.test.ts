import { expect, it, vi } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { presence } from "../../src/presence/presence.js";
import { SimurghError } from "../../src/shared/errors.js";
import { type SocketOptions, socket } from "../../src/sockets/socket-definition.js";
import { guardLogger } from "../../src/system/logger.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import {
  type FakeNode,
  handshake,
  MemoryLogger,
  startNode,
  startNodeOn,
  tryConnect,
  turn,
} from "../support/channels/node.js";
import { FakeAdapter } from "../support/engines/fake-adapter.js";

/** Returns a promise where the types forbid it, as plain JavaScript can. */
const rejecting = () => Promise.reject(new Error("late fault")) as never;

const users = socket();
const room = channel<AnyEvents>()
  .join(() => {})
  .on("ping", () => ({}));
const routes = users.channel("room:*", room);

/** Expects one error line with the rejection. An unhandled rejection would fail the test run. */
async function expectLogged({ logger }: Pick<FakeNode, "logger">, message: string, error = "late fault") {
  await turn();
  await turn();
  const lines = logger.lines.filter(({ level }) => level === "error");
  expect(lines).toEqual([expect.objectContaining({ message })]);
  expect(lines[0]?.fields.error).toContain(error);
}

it("the endpoint logs the rejection of an async subscriber", async () => {
  const node = await startNode(routes);
  node.core.subscribe("room:1", async () => rejecting());
  node.core.pubsub.broadcast("room:1", "hi", {});
  await expectLogged(node, "subscriber crashed");
});

it("the endpoint logs the rejection of an async watcher of the PubSub engine", async () => {
  const node = await startNode(routes);
  node.core.pubsub.watch(async () => rejecting());
  node.adapter.host?.changed({ type: "engine_up" });
  await expectLogged(node, "watcher crashed");
});

it("the endpoint logs the rejection of an async handleMetas callback", async () => {
  const people = presence({ handleMetas: async () => rejecting() });
  const tracked = channel<AnyEvents>().join((ch) => {
    ch.afterJoin(() => void people.track(ch, "ann", {}));
  });
  const tracking = users.channel("room:*", tracked);
  const node = await startNodeOn(new FakeAdapter(), tracking, { presence: [people] });
  await (await node.connect()).join("room:1");
  await expectLogged(node, "presence callback crashed");
});

it.each([
  ["subscribe", "engine failed to subscribe"],
  ["publish", "engine failed to publish"],
  ["unsubscribe", "engine failed to unsubscribe"],
] as const)(
  "the endpoint logs a rejected %s of the PubSub engine, and clients can still join",
  async (method, message) => {
    const adapter = new FakeAdapter();
    adapter[method] = rejecting;
    const node = await startNodeOn(adapter, routes);
    const client = await node.connect();
    expect(await client.join("room:1")).toEqual([
      ["1", "1", "room:1", "phx_reply", { status: "ok", response: {} }],
    ]);
    node.core.pubsub.broadcast("room:1", "hi", {});
    client.hangUp();
    await expectLogged(node, message);
  },
);

it.each([
  ["id", { id: rejecting }],
  ["user", { user: rejecting }],
] satisfies [string, SocketOptions<object>][])(
  "a connection is refused with 500 if the socket's %s callback returns a promise",
  async (name, options) => {
    const strict = socket({ connect: () => ({}), ...options });
    const node = await startNode(strict);
    expect(await tryConnect(node, handshake())).toMatchObject({ kind: "refused", answer: { status: 500 } });
    await expectLogged(node, "connect crashed", `${name} must return its value, not a promise`);
  },
);

it("an origin is refused with 403 if checkOrigin returns a promise", async () => {
  const node = await startNode(routes, { checkOrigin: rejecting });
  const request = handshake({ headers: { host: "a.example", origin: "http://a.example" } });
  expect(await tryConnect(node, request)).toMatchObject({ kind: "refused", answer: { status: 403 } });
  await turn();
});

it("a channel crashes if its callback for a presence update returns a promise", async () => {
  const people = presence();
  const tracked = channel<AnyEvents>()
    .join((ch) => {
      ch.afterJoin(() => void people.track(ch, "ann", {}));
    })
    .on("change", (ch) => void people.update(ch, "ann", rejecting));
  const tracking = users.channel("room:*", tracked);
  const node = await startNodeOn(new FakeAdapter(), tracking, { presence: [people] });
  const client = await node.connect();
  await client.join("room:1");
  client.send(["1", "2", "room:1", "change", {}]);
  await expectLogged(node, "channel crashed", "must return its value, not a promise");
});

it.each([
  [
    "throws",
    () => {
      throw new SimurghError("control_failed", "full");
    },
  ],
  ["rejects", rejecting],
])("a logger that %s is reported once on stderr", async (_how, fail) => {
  const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  try {
    const logger = guardLogger(Object.assign(new MemoryLogger(), { warn: fail }));
    logger.warn("one");
    logger.warn("two");
    await turn();
    expect(write).toHaveBeenCalledOnce();
    expect(write.mock.calls[0]?.[0]).toContain("logger failed");
  } finally {
    write.mockRestore();
  }
});
