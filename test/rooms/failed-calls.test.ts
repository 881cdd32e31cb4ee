/** Which replies of a room reject a call, for every caller and every way to wait for it. Vitest fails on an unhandled rejection. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { EndpointCore } from "../../src/endpoint/endpoint.js";
import { channel, error, type Reply, socket, stop } from "../../src/index.js";
import { createPublisher } from "../../src/publisher.js";
import { fromStored, toStored } from "../../src/rooms/commit/stored-reply.js";
import { failures } from "../../src/rooms/failures.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { counter } from "../support/rooms/room-apps.js";
import { delay, pass, passInLeaps, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { until } from "../support/wait.js";

const rejecting: readonly Reply[] = [
  failures.unavailable,
  failures.noCommonStore,
  failures.outdatedNode,
  failures.busy,
  failures.storeFull,
  failures.restored,
];

const UNAWAITED = "nobody awaits it";

function answerWith({ rooms }: EndpointCore, reply: Reply): void {
  vi.spyOn(rooms ?? expect.fail("no rooms"), "call").mockResolvedValue(reply);
}

describe("a reply of a room", () => {
  const start = useEndpoints();
  const key = "key-of-at-least-20-bytes";

  async function open(reply: Reply) {
    const sockets = { "/socket": socket().channel("room:*", counter) };
    const { endpoint, port } = await start({ sockets, api: { keys: [key] } });
    answerWith(endpoint instanceof EndpointCore ? endpoint : expect.fail("no endpoint"), reply);

    const publisher = createPublisher({ url: `http://127.0.0.1:${port}`, key, retries: 0 });
    return [endpoint.room("room:1"), publisher.room("room:1")] as const;
  }

  // Both as a node gives it, and as it comes back from a commit.
  const rows = Object.values(failures).flatMap((reply) => [
    { reason: reply.response.reason, form: "given", reply, rejects: rejecting.includes(reply) },
    {
      reason: reply.response.reason,
      form: "stored",
      reply: fromStored(toStored("1", reply)),
      rejects: rejecting.includes(reply),
    },
  ]);

  it.each(rows.filter(({ rejects }) => rejects))("$reason, $form, rejects", async ({ reason, reply }) => {
    const [room, published] = await open(reply);
    const failure = { code: "room_unavailable", message: expect.stringContaining(reason) };

    await expect(room.call("add")).rejects.toMatchObject(failure);
    await expect(published.call("add")).rejects.toMatchObject({ ...failure, status: 503 });
  });

  it("stays a reply otherwise, even if an action refuses with the same words", async () => {
    const others = rows
      .filter(({ rejects, form }) => !rejects && form === "stored")
      .map(({ reply }) => reply);

    for (const reply of [...others, ...rejecting.map(({ response }) => error(Object(response)))]) {
      for (const room of await open(reply))
        expect(await room.call("add")).toMatchObject({ status: "error", response: reply.response });
    }
  });

  it("is logged by a publisher whose call nobody awaits", async () => {
    const logged = vi.spyOn(console, "error").mockImplementation(() => {});
    onTestFinished(() => logged.mockRestore());
    const [, published] = await open(failures.storeFull);

    void published.call("add");
    await until(() => logged.mock.calls.join().includes(UNAWAITED), "the failure is logged");
  });
});

describe("a call that fails", () => {
  const cluster = useRoomCluster();
  type Caller = { call(action: "add"): Promise<unknown> };
  const nothing = () => {};

  const unawaited: Record<string, (caller: Caller) => void> = {
    ignored: (caller) => void caller.call("add"),
    "with then": (caller) => void caller.call("add").then(nothing).then(nothing),
    "with finally": (caller) => void caller.call("add").finally(nothing),
  };

  it.each(Object.entries(unawaited))("is logged if it's %s", async (_name, use) => {
    const node = await cluster().start(counter);
    node.storeAccess = "fails";

    use(node.endpoint.room("room:1"));
    await pass(9_000);
    expect(node.log.filter((line) => line.includes(UNAWAITED))).toEqual([
      expect.stringContaining("store unavailable"),
    ]);
  });

  it("is logged if its payload is invalid, or its endpoint has stopped", async () => {
    const node = await cluster().start(counter);
    void node.endpoint.room("room:1").call("add", { big: 1n });
    await pass(11_000);
    await settled(node.endpoint.stop());
    void node.endpoint.room("room:1").call("add");
    await pass(1);

    expect(node.log.filter((line) => line.includes(UNAWAITED))).toHaveLength(2);
  });

  it("rejects at once or later, and is not logged if it's awaited at once", async () => {
    const node = await cluster().start(counter);
    answerWith(node.core, failures.busy);
    const room = node.endpoint.room("room:1");

    await expect((async () => await room.call("add"))()).rejects.toThrow("room busy");
    await expect((async () => room.call("add"))()).rejects.toThrow("room busy");
    await expect(Promise.all([room.call("add")])).rejects.toThrow("room busy");
    expect(node.log).toEqual([]);

    const early = room.call("add").then(nothing);
    await pass(100);
    await expect(early).rejects.toThrow("room busy");
  });

  it("leaves the errors of the application's callbacks unhandled", async () => {
    const node = await cluster().start(counter);
    const listeners = process.listeners("unhandledRejection");
    const unhandled = vi.fn();
    process.removeAllListeners("unhandledRejection").on("unhandledRejection", unhandled);
    onTestFinished(() => {
      process.removeAllListeners("unhandledRejection");
      for (const listener of listeners) process.on("unhandledRejection", listener);
    });

    const bug = new Error("a bug");
    void node.endpoint
      .room("room:1")
      .call("add")
      .then(() => Promise.reject(bug));
    await pass(100);
    expect(unhandled.mock.calls.map(([cause]) => cause)).toEqual([bug]);
  });

  it("runs when it's retried with its id after `store full`, and then only once", async () => {
    const sized = counter.action("write", z.number(), (room, length) => {
      Object.assign(room.state, { text: "x".repeat(length) });
    });
    const node = await cluster().start(sized, { rooms: { memoryBytesMax: 1_000_000 } });
    for (let index = 0; index < 5; index++) {
      await settled(node.endpoint.room(`room:${index}`).call("write", 100_000));
      await passInLeaps(12_000);
    }
    const add = () => settled(node.endpoint.room("room:new").call("add", {}, { id: "1" }));

    await expect(add()).rejects.toThrow("store full");
    await settled(node.endpoint.room("room:0").call("write", 0));
    expect([(await add()).response, (await add()).response]).toEqual([{ count: 1 }, { count: 1 }]);
  });

  const handlers: Record<string, (ch: Caller) => unknown> = {
    ...unawaited,
    returned: (ch) => ch.call("add"),
    awaited: async (ch) => {
      await ch.call("add");
      return { isDone: true };
    },
    "awaited later": async (ch) => {
      const called = ch.call("add");
      await delay(10);
      await called;
    },
    "ignored by a handler that replies": (ch) => {
      void ch.call("add");
      return { isDone: true };
    },
    "ignored by a handler that waits": async (ch) => {
      void ch.call("add");
      await delay(10);
    },
  };

  async function joinWith(handle: (ch: Caller) => unknown) {
    const node = await cluster().start(counter.on("go", (ch) => Object(handle)(ch)));
    return { node, client: await node.join("room:1") };
  }

  it.each(Object.entries(handlers))("fails its push, and not the channel, if it's %s", async (_name, use) => {
    const { node, client } = await joinWith(use);

    for (const reply of rejecting) {
      answerWith(node.core, reply);
      for (const ref of ["7", "once:1"])
        expect(await client.ask("go", {}, ref)).toEqual({ status: "error", response: reply.response });
    }

    answerWith(node.core, failures.exists);
    await client.ask("go", {}, "once:1");
    expect(client.payloads("phx_error")).toEqual([]);
  });

  it("gives way to the reply of a handler that catches it, unless the push must be retried", async () => {
    const { node, client } = await joinWith((ch) => ch.call("add").catch(() => ({ isCaught: true })));

    answerWith(node.core, failures.busy);
    expect((await client.ask("go", {}, "once:1")).response).toEqual({ isCaught: true });
    answerWith(node.core, failures.unavailable);
    expect((await client.ask("go")).response).toEqual({ isCaught: true });
    expect((await client.ask("go", {}, "once:2")).response).toEqual({ reason: "store unavailable" });
  });

  it("replaces the answer of a stop", async () => {
    const { node, client } = await joinWith((ch) => {
      void ch.call("add");
      return stop("normal", { isDone: true });
    });

    answerWith(node.core, failures.busy);
    expect((await client.ask("go")).response).toEqual({ reason: "room busy" });
    expect(client.payloads("phx_close")).toHaveLength(1);
  });

  it("fails the push of a handler that calls another room", async () => {
    const { node, client } = await joinWith(async (): Promise<void> => {
      await node.endpoint.room("room:2").call("add");
    });

    answerWith(node.core, failures.storeFull);
    expect((await client.ask("go")).response).toEqual({ reason: "store full" });
    expect(client.payloads("phx_error")).toEqual([]);
  });

  const plain = channel()
    .state(() => ({}))
    .action("add", () => {});

  it("refuses a join that awaits it", async () => {
    const node = await cluster().start(plain.join(async (ch) => void (await ch.call("add"))));

    answerWith(node.core, failures.busy);
    await expect(node.join("room:1")).rejects.toThrow("room busy");
  });

  it("is only logged if afterJoin or terminate returns it", async () => {
    const onError = vi.fn();
    // As in plain JavaScript.
    const add: (ch: Caller) => void = (ch) => ch.call("add");
    const room = plain.join((ch) => ch.afterJoin(() => add(ch))).terminate(add);
    const node = await cluster().start(room, { onError });
    answerWith(node.core, failures.busy);

    const client = await node.join("room:1");
    await client.ask("phx_leave");
    await pass(10);
    expect([client.payloads("phx_error"), onError.mock.calls]).toEqual([[], []]);
    expect(node.log.join()).toContain(UNAWAITED);
  });
});
