import { describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import type { ChannelContext } from "../../src/channels/channel-types.js";
import { error, type HandlerResult, reply, stop } from "../../src/shared/result.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { type FakeClient, type FakeNode, heads, startNode, turn } from "../support/channels/node.js";

type Context = ChannelContext<object, AnyEvents>;

/** Joins `room:1`, where the given function handles the event `go`. */
async function joined(
  go: (ch: Context) => HandlerResult | Promise<HandlerResult>,
): Promise<{ node: FakeNode; client: FakeClient }> {
  const room = channel<AnyEvents>()
    .join(() => {})
    .on("go", go);
  const node = await startNode(socket().channel("room:*", room));
  const client = await node.connect();
  await client.join("room:1");
  return { node, client };
}

const go = ["1", "2", "room:1", "go", {}];
const replied = (status: string, response: unknown) => [
  "1",
  "2",
  "room:1",
  "phx_reply",
  { status, response },
];

describe("the result of a handler", () => {
  it.each([[null], [0], [false], [""], ["text"], [[]], [[1, [2]]], [{}], [{ a: null }]])(
    "is the response of an ok reply: %j",
    async (result) => {
      for (const handler of [() => result, async () => result]) {
        const { client } = await joined(handler);
        client.send(go);
        expect(await client.received()).toEqual([replied("ok", result)]);
      }
    },
  );

  it("can be bytes, which are sent in a binary frame", async () => {
    const { client } = await joined(() => new Uint8Array([7, 8]));
    client.send(go);
    await turn();
    await turn();
    expect(client.sink.frames.map((frame) => Buffer.from(frame).toString("latin1"))).toEqual([
      "\x01\x01\x01\x06\x0212room:1ok\x07\x08",
    ]);
  });

  it("can be an ArrayBuffer, as `fetch` returns it", async () => {
    const { client } = await joined(() => new Uint8Array([7, 8]).buffer);
    client.send(go);
    await turn();
    await turn();
    expect(Buffer.from(client.sink.frames.at(-1) ?? "").subarray(-2)).toEqual(Buffer.of(7, 8));
  });

  it.each([
    ["returned", () => new Error("no money"), { reason: "no money" }],
    ["in error()", () => error(new RangeError("no money")), { reason: "no money" }],
    [
      "with a code",
      () => error(Object.assign(new Error("no"), { code: "E7" })),
      { reason: "no", code: "E7" },
    ],
    [
      "as a reason",
      () => error({ reason: new Error("no money"), left: {} }),
      { reason: "no money", left: {} },
    ],
  ])("can be an error, whose message the client receives: %s", async (_where, handler, response) => {
    const { client } = await joined(handler);
    client.send(go);
    expect(await client.received()).toEqual([replied("error", response)]);
  });

  it.each([(ch: object) => ch, (ch: object) => ({ ch })])("cannot be the channel: %s", async (handler) => {
    const { node, client } = await joined(handler);
    client.send(go);
    expect(heads(await client.received())).toEqual(["1 1 room:1 phx_error"]);
    expect(JSON.stringify(node.logger.lines)).toContain("(ch, payload)");
  });

  it("can be the socket, of which the client receives only the public fields", async () => {
    const { client } = await joined((ch) => ch.socket);
    client.send(go);
    expect(await client.received()).toEqual([replied("ok", { transport: "websocket", vsn: "2.0.0" })]);
  });

  it("causes no reply if it is undefined", async () => {
    for (const handler of [() => {}, async () => undefined, () => stop("normal", undefined)]) {
      const { client } = await joined(handler);
      client.send(go);
      expect(heads(await client.received()).join()).not.toContain("phx_reply");
    }
  });

  it("can be a reply with another status, also if it stops the channel", async () => {
    for (const result of [reply("queued", [1]), stop("tired", reply("queued", [1]))]) {
      const { client } = await joined(() => result);
      client.send(go);
      expect((await client.received())[0]).toEqual(replied("queued", [1]));
    }
  });

  it("has no ref if the message had none", async () => {
    const { client } = await joined(() => "hi");
    client.send(["1", null, "room:1", "go", {}]);
    expect(heads(await client.received())).toEqual(["1 null room:1 phx_reply ok"]);
  });

  it("follows the reply of its socket ref, which exists only while the handler runs", async () => {
    const exists: boolean[] = [];
    const { client } = await joined(async (ch) => {
      await turn();
      ch.socketRef()?.reply("first");
      setImmediate(() => exists.push(ch.socketRef() !== undefined));
      return "second";
    });
    client.send(go);
    await turn();
    expect(await client.received()).toEqual([replied("ok", "first"), replied("ok", "second")]);
    expect(exists).toEqual([false]);
  });

  it("for a join is the response of the join reply", async () => {
    const users = socket();
    const answers = [0, 5, ["a"], undefined, ""];
    const room = channel().join((ch) => answers[Number(ch.topic)]);
    const node = await startNode(users.channel("*", room));
    const client = await node.connect();
    for (const [topic, answer] of answers.entries()) {
      const response = answer === undefined ? {} : answer;
      expect(await client.join(`${topic}`)).toEqual([
        ["1", "1", `${topic}`, "phx_reply", { status: "ok", response }],
      ]);
    }
    expect(node.logger.lines).toEqual([]);
  });
});

describe("a promise that was not awaited", () => {
  const late = (): never => Promise.reject(new Error("not handled")) as never;

  it.each<[string, (ch: Context) => HandlerResult]>([
    ["as the payload of push", (ch) => ch.push("new_msg", late())],
    ["as the payload of broadcast", (ch) => ch.broadcast("new_msg", late())],
    ["as the payload of broadcastFrom", (ch) => ch.broadcastFrom("new_msg", late())],
    ["in error", () => error(late())],
    ["in reply", () => reply("queued", late())],
    ["in stop", () => stop("normal", late())],
    ["in the reply of a socket ref", (ch) => ch.socketRef()?.reply(late())],
  ])("crashes the channel if it is passed %s", async (_where, handler) => {
    const { node, client } = await joined(handler);
    client.send(go);
    expect(heads(await client.received())).toEqual(["1 1 room:1 phx_error"]);
    expect(node.logger.lines).toMatchObject([
      {
        level: "error",
        message: "channel crashed",
        fields: {
          topic: "room:1",
          error: expect.stringMatching(/a promise.* await/),
        },
      },
    ]);
  });
});

it("a value that JSON cannot write is named in the log", async () => {
  const { node, client } = await joined((ch) => ch.push("new_msg", { id: 1n }));
  client.send(go);
  expect(heads(await client.received())).toEqual(["1 1 room:1 phx_error"]);
  expect(node.logger.lines[0]?.fields.error).toContain("bigint");
});

describe("an event without a handler", () => {
  it.each(["unknown", "__proto__", "constructor"])(
    "gets an error reply, and the channel stays open: %j",
    async (event) => {
      const { client } = await joined(() => "alive");
      client.send(["1", "2", "room:1", event, {}]);
      client.send(go);
      expect(await client.received()).toEqual([
        replied("error", { reason: "unmatched event" }),
        replied("ok", "alive"),
      ]);
    },
  );

  it("is logged with at most 100 characters of its name", async () => {
    const { node, client } = await joined(() => {});
    client.send(["1", "2", "room:1", "x".repeat(200), {}]);
    expect(node.logger.lines).toMatchObject([{ level: "warn", message: "event without handler" }]);
    expect(String(node.logger.lines[0]?.fields.event)).toHaveLength(100);
  });

  it("is handled by onOther, and the result is the reply", async () => {
    const room = channel()
      .join(() => {})
      .on("known", () => "known")
      .onOther((_ch, event, payload) => (event === "silent" ? undefined : [event, payload]));
    const node = await startNode(socket().channel("room:*", room));
    const client = await node.connect();
    await client.join("room:1");
    for (const event of ["known", "silent", "other"]) client.send(["1", "2", "room:1", event, { n: 1 }]);
    expect(await client.received()).toEqual([replied("ok", "known"), replied("ok", ["other", { n: 1 }])]);
    expect(node.logger.lines).toEqual([]);
  });
});

describe("a broadcast to another topic", () => {
  it.each([
    ["broadcast", ["null null room:2 note"]],
    ["broadcastFrom", ["null null room:2 note"]],
  ] as const)("with %s reaches only the clients of that topic", async (call, there) => {
    const { node, client } = await joined((ch) => ch[call]("note", {}, "room:2"));
    const other = await node.connect();
    await other.join("room:2");
    client.send(go);
    expect(heads(await other.received())).toEqual(there);
    expect(await client.received()).toEqual([]);
  });

  it("with broadcastFrom also reaches the sender if it joined that topic", async () => {
    const { client } = await joined((ch) => ch.broadcastFrom("note", {}, "room:2"));
    await client.join("room:2", "5");
    client.send(go);
    expect(heads(await client.received())).toEqual(["null null room:2 note"]);
  });
});

describe("the context of a channel", () => {
  it("runs afterJoin callbacks after the join reply and before later messages of the client", async () => {
    let admit = (): void => {};
    const room = channel<AnyEvents>()
      .join(async (ch) => {
        ch.afterJoin(async () => {
          await turn();
          ch.push("first", {});
        });
        ch.afterJoin(() => ch.push("second", {}));
        await new Promise<void>((resolve) => {
          admit = resolve;
        });
      })
      .on("ping", () => "pong");
    const client = await (await startNode(socket().channel("room:*", room))).connect();
    client.send(["1", "1", "room:1", "phx_join", {}]);
    client.send(["1", "2", "room:1", "ping", {}]);
    admit();
    await turn();
    expect(heads(await client.received())).toEqual([
      "1 1 room:1 phx_reply ok",
      "1 null room:1 first",
      "1 null room:1 second",
      "1 2 room:1 phx_reply ok",
    ]);
  });

  it("does not run afterJoin callbacks if the join is refused", async () => {
    let calls = 0;
    const room = channel().join((ch) => {
      ch.afterJoin(() => void calls++);
      return error();
    });
    const client = await (await startNode(socket().channel("room:*", room))).connect();
    await client.join("room:1");
    expect(calls).toBe(0);
  });
});
