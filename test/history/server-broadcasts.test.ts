/** The promise of `endpoint.broadcast`. Vitest fails on an unhandled rejection. */

import { describe, expect, it, vi } from "vitest";
import { type AnyChannel, channel, SimurghError } from "../../src/index.js";
import { pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();
const chat = channel<{ said: object; typing: object }>().history("said");

const say = ({ core }: RoomNode, event = "said") => core.broadcast("room:1", event, {});

function breakHistory({ history }: RoomNode, code: "history_timeout" | "history_refused"): void {
  vi.spyOn(history ?? expect.fail("no history"), "append").mockRejectedValue(new SimurghError(code, "no"));
}

describe("a broadcast of the server", () => {
  it("resolves when the store has it", async () => {
    const [first, second] = await cluster().startThree(chat.join());
    await first.join("room:1");
    const client = await second.join("room:1");

    await settled(say(first).then(() => first.kill()));
    await pass(1_000);
    expect(client.payloads("said")).toHaveLength(1);
  });

  it("rejects if the store doesn't confirm it, and waits for nothing if it isn't kept", async () => {
    const [first, second] = await cluster().startThree(chat.join());
    await second.join("room:1");
    await first.join("room:1");
    breakHistory(first, "history_timeout");

    await expect(say(first)).rejects.toMatchObject({ code: "history_timeout" });
    await expect(say(first, "typing")).resolves.toBeUndefined();
  });

  it("rejects if its endpoint stops first, or has stopped", async () => {
    const node = await cluster().start(chat.join());
    vi.spyOn(node.history ?? expect.fail("no history"), "append").mockReturnValue(new Promise(() => {}));

    const waiting = say(node);
    await settled(node.endpoint.stop());
    await expect(waiting).rejects.toMatchObject({ code: "endpoint_state" });
    await expect(say(node)).rejects.toMatchObject({ code: "endpoint_state" });
  });

  it.each(["said", "typing"])("of %s throws at once for invalid input", async (event) => {
    const { core } = await cluster().start(chat.join());

    expect(() => core.broadcast("room:1", event, { big: 1n })).toThrow("payload_not_json");
    expect(() => core.broadcast("phx_nodes", event, {})).toThrow("name_reserved");
  });

  const unawaited: Record<string, (node: RoomNode) => unknown> = {
    ignored: (node) => void say(node),
    "given only then": (node) => void say(node).then(() => {}),
    "returned to a timer": (node) => setTimeout(() => say(node), 1),
    "returned to a subscription": (node) => {
      node.endpoint.subscribe("news", () => say(node));
      void node.core.broadcast("news", "read", {});
    },
  };

  it.each(Object.entries(unawaited))("is logged if it fails and is %s", async (_name, use) => {
    const node = await cluster().start(chat.join());
    breakHistory(node, "history_refused");

    use(node);
    await pass(10);
    expect(node.log).toEqual([expect.stringContaining("history_refused")]);
  });

  it.each(["history_timeout", "history_refused"] as const)(
    "fails the push of a handler that returns it with %s, and ends no channel",
    async (code) => {
      const room: AnyChannel = chat
        .join((ch) => ch.afterJoin((): Promise<void> => say(node)))
        .intercept("typing", (): Promise<void> => say(node))
        .on("say", (): Promise<void> => say(node));
      const node = await cluster().start(room);
      breakHistory(node, code);
      const client = await node.join("room:1");

      await say(node, "typing");
      expect((await client.ask("say")).response).toEqual({ reason: "broadcast not kept" });
      expect(client.payloads("phx_error")).toEqual([]);
    },
  );

  it.each(["said", "typing"])("of %s may be the result of a synchronous callback", async (event) => {
    // As in plain JavaScript.
    const send: () => void = () => say(node, event);
    const room: AnyChannel = chat
      .state(() => ({}))
      .join()
      .enter(send)
      .timer("later", send)
      .action("now", send)
      .action("soon", (room) => room.after(10, "later"));
    const node = await cluster().start(room);
    const client = await node.join("room:1");

    expect([await client.ask("now"), await client.ask("soon")]).toEqual(
      Array(2).fill({ status: "ok", response: {} }),
    );
    await pass(1_000);
    expect(node.log).toEqual([]);
  });
});
