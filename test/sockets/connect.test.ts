import { describe, expect, it } from "vitest";
import { error } from "../../src/shared/result.js";
import type { ConnectRequest } from "../../src/sockets/connect-request.js";
import type { MountOptions } from "../../src/sockets/mount-options.js";
import { refuse, type SocketOptions, socket } from "../../src/sockets/socket-definition.js";
import { handshake, startNode, tryConnect, turn } from "../support/channels/node.js";

type Connect = NonNullable<SocketOptions<object>["connect"]>;

async function decide(connect: Connect, options: Omit<MountOptions, "socket"> = {}, overrides = {}) {
  const node = await startNode(socket({ connect }), options);
  return { node, decision: tryConnect(node, handshake(overrides)) };
}

describe("the result of connect", () => {
  it.each([
    ["accepts", () => ({ user: 1 }), { kind: "accepted", assigns: { user: 1 } }],
    ["accepts asynchronously", async () => ({ user: 1 }), { kind: "accepted", assigns: { user: 1 } }],
    ["refuses", () => refuse(), { kind: "refused", answer: { status: 403 } }],
    [
      "refuses with a reason that is no text",
      () => refuse({ reason: 42 as never }),
      { kind: "refused", answer: { status: 403 } },
    ],
    ["refuses asynchronously", async () => refuse({}), { kind: "refused", answer: { status: 403 } }],
    ["throws", () => throwNo(), { kind: "refused", answer: { status: 500 } }],
    ["rejects", () => Promise.reject(new Error("no")), { kind: "refused", answer: { status: 500 } }],
    ["returns undefined", () => undefined as never, { kind: "refused", answer: { status: 500 } }],
    ["returns a string", () => "yes" as never, { kind: "refused", answer: { status: 500 } }],
    ["returns error() like a channel", () => error(), { kind: "refused", answer: { status: 500 } }],
    ["returns an Error", () => new Error("no"), { kind: "refused", answer: { status: 500 } }],
  ] as [string, Connect, object][])(
    "determines the response to the handshake: %s",
    async (_how, connect, expected) => {
      const { node, decision } = await decide(connect);
      expect(await decision).toMatchObject(expected);
      expect(node.clock.pending, "only the timer of the idle sweeps remains").toBe(1);
    },
  );

  function throwNo(): never {
    throw new Error("no");
  }

  it("is ignored after connectTimeoutMs, and the response is 503", async () => {
    let answer: (result: object) => void = () => {};
    const slow = new Promise<object>((resolve) => {
      answer = resolve;
    });
    const { node, decision } = await decide(() => slow, { connectTimeoutMs: 500 });
    await node.clock.advance(499, turn);
    await node.clock.advance(1, turn);
    answer({});
    expect(await decision).toMatchObject({ kind: "refused", answer: { status: 503 } });
    expect(node.logger.at("warn")).toEqual(["limit exceeded"]);
  });

  it("can be a refusal with an HTTP response", async () => {
    const answer = { status: 429, headers: { "retry-after": "5" }, body: "later" };
    const { decision } = await decide(() => refuse(answer));
    expect(await decision).toEqual({ kind: "refused", answer });
  });
});

describe("the params of connect", () => {
  async function paramsOf(query: string): Promise<ConnectRequest["params"]> {
    let params: ConnectRequest["params"] = {};
    const connect: Connect = (request) => {
      params = request.params;
      return {};
    };
    const { decision } = await decide(connect, {}, { target: `/socket/websocket?vsn=2.0.0&${query}` });
    expect(await decision).toMatchObject({ kind: "accepted" });
    return params;
  }

  it("have no prototype, so that no key is special", async () => {
    const params = await paramsOf("__proto__=1&constructor=2&toString=4");
    expect(Object.keys(params)).toEqual(["vsn", "__proto__", "constructor", "toString"]);
    expect(Object.getPrototypeOf(params)).toBeNull();
    expect(({} as { admin?: string }).admin).toBeUndefined();
  });

  it.each([
    ["%E0%A4%A", { "\ufffd%A": "" }],
    ["a=%", { a: "%" }],
    ["&&&=&=1", { "": "1" }],
    ["a[=1&]a[=2", { "a[": "1", "]a[": "2" }],
    ["user[id]=1", { "user[id]": "1" }],
  ])("can be parsed from a malformed query: %s", async (query, expected) => {
    const { vsn, ...rest } = await paramsOf(query);
    expect(vsn).toBe("2.0.0");
    expect(rest).toEqual(expected);
  });
});
