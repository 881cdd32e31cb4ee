import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import type { ChannelContext, TerminateReason } from "../../src/channels/channel-types.js";
import { type HandlerResult, stop } from "../../src/shared/result.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { type FakeClient, type FakeNode, heads, startNode, turn } from "../support/channels/node.js";

type Context = ChannelContext<Record<never, never>, { readonly [event: string]: object }>;

interface JoinedChannel {
  readonly node: FakeNode;
  readonly client: FakeClient;
  readonly reasons: TerminateReason[];
}

/** Joins a channel that handles the event `go` with the given function. */
async function joinChannel(
  go: (ch: Context) => HandlerResult | Promise<HandlerResult>,
  terminate: (ch: Context) => void | Promise<void> = () => {},
): Promise<JoinedChannel> {
  const reasons: TerminateReason[] = [];
  const users = socket();
  const room = channel<AnyEvents>()
    .join(() => {})
    .on("go", (ch) => go(ch))
    .on("ping", () => ({}))
    .terminate((ch, reason) => {
      reasons.push(reason);
      return terminate(ch);
    });
  const node = await startNode(users.channel("room:*", room));
  const client = await node.connect();
  await client.join("room:1");
  return { node, client, reasons };
}

const pushLast = (ch: Context): void => ch.push("last", {});

function expectChannelsRemoved({ node }: JoinedChannel): void {
  expect(node.core.counters.channels).toBe(0);
  expect(node.core.pubsub.stats().topics).toBe(0);
  expect(node.adapter.subscribed.size).toBe(0);
}

describe("a channel crash", () => {
  const boom = new Error("boom");

  it.each([
    ["throws", () => void throwBoom()],
    ["rejects", () => Promise.reject(boom)],
  ])("caused by a handler that %s sends phx_error after the pushes of terminate", async (_how, go) => {
    const joined = await joinChannel(go, pushLast);
    const { node, client, reasons } = joined;
    client.send(["1", "2", "room:1", "go", {}]);
    expect(await client.received()).toEqual([
      ["1", null, "room:1", "last", {}],
      ["1", "1", "room:1", "phx_error", { reason: "channel_crash" }],
    ]);
    expect(reasons).toEqual([{ kind: "crashed", error: boom }]);
    expect(node.core.counters.channel_crashes_total).toBe(1);
    expect(node.logger.at("error")).toEqual(["channel crashed"]);
    expectChannelsRemoved(joined);
    expect(heads(await client.join("room:1", "9"))).toEqual(["9 9 room:1 phx_reply ok"]);
  });

  function throwBoom(): never {
    throw boom;
  }

  it("sends the pushes of an async terminate before phx_error", async () => {
    const { client } = await joinChannel(throwBoom, async (ch) => {
      await turn();
      pushLast(ch);
    });
    client.send(["1", "2", "room:1", "go", {}]);
    await turn();
    expect(heads(await client.received())).toEqual(["1 null room:1 last", "1 1 room:1 phx_error"]);
  });

  it("sends phx_error even if terminate rejects or does not settle within 5 s", async () => {
    const rejecting = await joinChannel(throwBoom, () => Promise.reject(boom));
    rejecting.client.send(["1", "2", "room:1", "go", {}]);
    expect(heads(await rejecting.client.received())).toEqual(["1 1 room:1 phx_error"]);
    const { node, client } = await joinChannel(throwBoom, () => new Promise(() => {}));
    client.send(["1", "2", "room:1", "go", {}]);
    node.clock.advance(4_999);
    expect(await client.received()).toEqual([]);
    node.clock.advance(1);
    expect(heads(await client.received())).toEqual(["1 1 room:1 phx_error"]);
  });

  it("does not affect other channels of the same client or topic", async () => {
    const { node, client } = await joinChannel(throwBoom);
    const other = await node.connect();
    await other.join("room:1");
    await client.join("room:2", "2");
    client.send(["1", "3", "room:1", "go", {}]);
    await client.received();
    client.send(["2", "4", "room:2", "ping", {}]);
    other.send(["1", "2", "room:1", "ping", {}]);
    expect(heads(await client.received())).toEqual(["2 4 room:2 phx_reply ok"]);
    expect(heads(await other.received())).toEqual(["1 2 room:1 phx_reply ok"]);
  });

  it.each([
    ["a value that JSON cannot encode", () => ({ big: 1n as unknown })],
    ["a function", () => (() => {}) as never],
  ])("is also caused by a handler that returns %s", async (_what, go) => {
    const { client } = await joinChannel(go);
    client.send(["1", "2", "room:1", "go", {}]);
    expect(heads(await client.received())).toEqual(["1 1 room:1 phx_error"]);
  });

  it("is logged even if the client disconnected before the handler rejected", async () => {
    let fail: (cause: Error) => void = () => {};
    const slow = new Promise<void>((_resolve, reject) => {
      fail = reject;
    });
    const { node, client, reasons } = await joinChannel(() => slow);
    client.send(["1", "2", "room:1", "go", {}]);
    client.hangUp();
    fail(boom);
    await turn();
    expect(node.logger.at("error")).toEqual(["channel crashed"]);
    expect(reasons).toEqual([{ kind: "crashed", error: boom }]);
  });
});

describe("a channel that stops", () => {
  it.each([
    ["normal", ["1 2 room:1 phx_reply ok", "1 1 room:1 phx_close", "1 null room:1 last"]],
    ["shutdown", ["1 2 room:1 phx_reply ok", "1 1 room:1 phx_close", "1 null room:1 last"]],
    ["tired", ["1 2 room:1 phx_reply ok", "1 null room:1 last", "1 1 room:1 phx_error"]],
  ])("with reason %s sends the reply first", async (reason, expected) => {
    const joined = await joinChannel(() => stop(reason, {}), pushLast);
    joined.client.send(["1", "2", "room:1", "go", {}]);
    expect(heads(await joined.client.received())).toEqual(expected);
    expect(joined.reasons).toEqual([{ kind: "stopped", reason }]);
    expectChannelsRemoved(joined);
  });

  it("without a reply sends only phx_close", async () => {
    const { client } = await joinChannel(() => stop());
    client.send(["1", "2", "room:1", "go", {}]);
    expect(heads(await client.received())).toEqual(["1 1 room:1 phx_close"]);
  });

  it("outside of a callback ends immediately, and only once", async () => {
    let context: Context | undefined;
    const joined = await joinChannel((ch) => {
      context = ch;
    });
    joined.client.send(["1", "2", "room:1", "go", {}]);
    await joined.client.received();
    context?.stop();
    context?.stop("again");
    context?.push("late", {});
    expect(heads(await joined.client.received())).toEqual(["1 1 room:1 phx_close"]);
    expect(joined.reasons).toEqual([{ kind: "stopped", reason: "normal" }]);
    expectChannelsRemoved(joined);
  });

  it("while a handler runs sends phx_error immediately, and calls terminate after the handler", async () => {
    let context: Context | undefined;
    let finish: () => void = () => {};
    const joined = await joinChannel(async (ch) => {
      context = ch;
      await new Promise<void>((resolve) => {
        finish = resolve;
      });
      return {};
    });
    joined.client.send(["1", "2", "room:1", "go", {}]);
    joined.client.send(["1", "3", "room:1", "ping", {}]);
    context?.stop("expired");
    expect(heads(await joined.client.received())).toEqual(["1 1 room:1 phx_error"]);
    expect(joined.reasons).toEqual([]);
    expectChannelsRemoved(joined);
    finish();
    expect(await joined.client.received(), "no reply to this message or to the waiting ones").toEqual([]);
    expect(joined.reasons).toEqual([{ kind: "stopped", reason: "expired" }]);
  });
});

describe("a client that leaves", () => {
  it("receives the reply, phx_close, and then the pushes of terminate", async () => {
    const joined = await joinChannel(() => {}, pushLast);
    joined.client.send(["1", "2", "room:1", "phx_leave", {}]);
    expect(heads(await joined.client.received())).toEqual([
      "1 2 room:1 phx_reply ok",
      "1 1 room:1 phx_close",
      "1 null room:1 last",
    ]);
    expect(joined.reasons).toEqual([{ kind: "left" }]);
    expectChannelsRemoved(joined);
  });

  it("receives the replies to its earlier messages first, and none to later ones", async () => {
    let finish: () => void = () => {};
    const slow = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const { client, reasons } = await joinChannel(() => slow.then(() => ({})));
    client.send(["1", "2", "room:1", "go", {}]);
    client.send(["1", "3", "room:1", "ping", {}]);
    client.send(["1", "4", "room:1", "phx_leave", {}]);
    client.send(["1", "5", "room:1", "ping", {}]);
    expect(reasons).toEqual([]);
    finish();
    expect(heads(await client.received())).toEqual([
      "1 2 room:1 phx_reply ok",
      "1 3 room:1 phx_reply ok",
      "1 4 room:1 phx_reply ok",
      "1 1 room:1 phx_close",
    ]);
  });
});

describe("a closed connection", () => {
  it("ends each channel once, and sends nothing", async () => {
    const joined = await joinChannel(() => {}, pushLast);
    await joined.client.join("room:2", "2");
    joined.client.hangUp();
    joined.client.hangUp();
    await turn();
    expect(joined.reasons).toEqual([{ kind: "closed" }, { kind: "closed" }]);
    expect(joined.client.sink.writes).toEqual([]);
    expect(joined.node.core.counters.connections).toBe(0);
    expect(joined.node.mount.connections.size).toBe(0);
    expectChannelsRemoved(joined);
  });

  it("calls terminate after the handlers of all received messages", async () => {
    const log: unknown[] = [];
    let finish: () => void = () => {};
    const users = socket();
    const room = channel<AnyEvents>()
      .join(() => {})
      .on("save", async (ch, payload) => {
        await new Promise<void>((resolve) => {
          finish = resolve;
        });
        ch.push("saved", {});
        log.push(payload);
      })
      .on("stop", () => stop("normal"))
      .terminate((_ch, { kind }) => void log.push(kind));
    const node = await startNode(users.channel("room:*", room));
    const client = await node.connect();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "save", "first"]);
    client.send(["1", "3", "room:1", "save", "second"]);
    client.hangUp();
    expect(node.core.counters.channels).toBe(0);
    for (let i = 0; i < 2; i++) {
      expect(log).not.toContain("closed");
      finish();
      await turn();
    }
    expect(log).toEqual(["first", "second", "closed"]);
    expect(client.sink.writes).toEqual([]);
  });

  it("discards waiting messages if the running handler crashes", async () => {
    const crash = new Error("crash");
    let calls = 0;
    const joined = await joinChannel(async () => {
      calls += 1;
      await turn();
      throw crash;
    });
    for (const ref of ["2", "3"]) joined.client.send(["1", ref, "room:1", "go", {}]);
    joined.client.hangUp();
    for (let i = 0; i < 4; i++) await turn();
    expect(calls).toBe(1);
    expect(joined.reasons).toEqual([{ kind: "crashed", error: crash }]);
  });

  it("ends its channels immediately if the server closes it, and ignores later messages", async () => {
    const joined = await joinChannel(() => {});
    joined.client.session.close(1012, "draining");
    await turn();
    expect(joined.reasons).toEqual([{ kind: "closed" }]);
    joined.client.send(["1", "2", "room:1", "ping", {}]);
    joined.client.send("not JSON");
    joined.client.hangUp();
    expect(await joined.client.received()).toEqual([]);
    expect(joined.reasons).toHaveLength(1);
    expect(joined.node.core.counters).toMatchObject({
      connections: 0,
      channels: 0,
      protocol_faults_total: 0,
    });
  });
});

describe("terminate", () => {
  it("can throw or reject: the error is logged, and the client can still leave", async () => {
    for (const fail of [
      () => {
        throw new Error("sync");
      },
      () => Promise.reject(new Error("async")),
    ]) {
      const joined = await joinChannel(() => {}, fail);
      joined.client.send(["1", "2", "room:1", "phx_leave", {}]);
      expect(heads(await joined.client.received())).toHaveLength(2);
      expect(joined.node.logger.at("error")).toEqual(["terminate crashed"]);
      expectChannelsRemoved(joined);
    }
  });

  it("can push until its promise resolves", async () => {
    let context: Context | undefined;
    const joined = await joinChannel(
      () => {},
      async (ch) => {
        context = ch;
        await turn();
        ch.push("late", {});
      },
    );
    joined.client.send(["1", "2", "room:1", "phx_leave", {}]);
    await turn();
    await turn();
    await turn();
    context?.push("too late", {});
    expect(heads(await joined.client.received()).slice(2)).toEqual(["1 null room:1 late"]);
  });

  it("can broadcast to the remaining clients", async () => {
    const joined = await joinChannel(
      () => {},
      (ch) => ch.broadcast("gone", {}),
    );
    const other = await joined.node.connect();
    await other.join("room:1");
    joined.client.hangUp();
    expect(heads(await other.received())).toEqual(["null null room:1 gone"]);
  });
});
