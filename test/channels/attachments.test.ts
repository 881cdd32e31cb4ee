import { describe, expect, it } from "vitest";
import type { ChannelAttachment } from "../../src/channels/attachment.js";
import { channel } from "../../src/channels/channel-definition.js";
import { HandlerContext } from "../../src/channels/handler-context.js";
import { error, type Reply, stop } from "../../src/shared/result.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { heads, startNode, turn } from "../support/channels/node.js";

/** Work that the test settles: with undefined for a success, or with an error reply. */
function pendingWork() {
  let settle = (_failure?: Reply): void => {};
  const outcome = new Promise<Reply | undefined>((resolve) => {
    settle = resolve;
  });
  return { outcome, settle };
}

/** A client of a route with one more attachment. The replies to `save`, `save_later` and `save_last` wait for `work`. */
async function start(hooks: ChannelAttachment = {}, decision?: Promise<Reply | undefined>) {
  const log: string[] = [];
  const work = pendingWork();
  const save = (ch: object) => HandlerContext.channelOf(ch).delayReply(work.outcome);
  const room = channel<AnyEvents>()
    .join((ch) => {
      ch.afterJoin(() => ch.push("after_join", {}));
      return decision;
    })
    .on("save", (ch) => {
      save(ch);
      return {};
    })
    .on("save_later", (ch) => {
      const ref = ch.socketRef();
      queueMicrotask(() => {
        save(ch);
        ref?.reply({});
      });
    })
    .on("save_last", (ch) => {
      save(ch);
      return stop("normal", {});
    })
    .terminate(() => void log.push("terminate"));

  const node = await startNode(socket().channel("room:*", room));
  const route = node.mount.routes.match("room:1");
  Object.assign(route ?? {}, { attachments: [() => ({ ...hooks, onEnd: () => log.push("onEnd") })] });
  return { node, client: await node.connect(), log, work };
}

describe("an attachment of a route", () => {
  it("delays the reply to the join, and sends its frames before those of afterJoin", async () => {
    const preparation = pendingWork();
    const { client } = await start({
      prepareJoin: () => preparation.outcome,
      onJoined: (joined) => joined.push("state", {}),
    });
    expect(await client.join("room:1")).toEqual([]);

    preparation.settle();
    expect(heads(await client.received())).toEqual([
      "1 1 room:1 phx_reply ok",
      "1 null room:1 state",
      "1 null room:1 after_join",
    ]);
  });

  it.each<[string, NonNullable<ChannelAttachment["prepareJoin"]>, string]>([
    ["refuses it", () => error({ reason: "full" }), "full"],
    ["refuses it later", async () => error({ reason: "full" }), "full"],
    ["throws", () => JSON.parse("{"), "join crashed"],
    ["rejects", () => Promise.reject(new Error("away")), "join crashed"],
  ])("fails a join if it %s, and the application still gets terminate", async (_how, prepareJoin, reason) => {
    const { node, client, log } = await start({ prepareJoin });

    expect(await client.join("room:1")).toEqual([
      ["1", "1", "room:1", "phx_reply", { status: "error", response: { reason } }],
    ]);
    expect(log).toEqual(["onEnd", "terminate"]);
    expect(node.adapter.subscribed.size).toBe(0);
  });

  it("ends once if the client disconnects, and join refuses it afterwards", async () => {
    const decision = pendingWork();
    const { client, log } = await start({}, decision.outcome);
    await client.join("room:1");

    client.hangUp();
    await turn();
    decision.settle(error());
    await turn();
    expect(log).toEqual(["onEnd"]);
  });
});

describe("a delayed reply", () => {
  const events = ["save", "save_later", "save_last"];

  it.each(events)("to %s is replaced by the error of its work", async (event) => {
    const { client, work } = await start();
    await client.join("room:1");
    client.send(["1", "once:a1", "room:1", event, {}]);
    expect(await client.received()).toEqual([]);

    work.settle(error());
    const replies = heads(await client.received()).filter((head) => head.includes("phx_reply"));
    expect(replies).toEqual(["1 once:a1 room:1 phx_reply error"]);
  });

  it("is dropped if the channel has ended meanwhile", async () => {
    const { client, work } = await start();
    await client.join("room:1");
    client.send(["1", "2", "room:1", "save", {}]);
    client.send(["1", "3", "room:1", "phx_leave", {}]);
    await client.received();

    work.settle();
    expect(await client.received()).toEqual([]);
  });
});
