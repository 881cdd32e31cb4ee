import { describe, expect, it, vi } from "vitest";
import { channel, socket } from "../../src/index.js";
import { startNode } from "../support/channels/node.js";
import { collectGarbage } from "../support/collect-garbage.js";

/** Its 6 KB of text fill the memory that this node has for messages. */
const heavy = { rows: Array.from({ length: 2_000 }, () => ({})) };

async function startSmallNode() {
  let finish = () => {};
  const finished = new Promise<void>((resolve) => {
    finish = resolve;
  });

  const uploads = channel()
    .join((ch) => (ch.topic === "room:slow" ? finished : undefined))
    .on("slow", () => finished)
    .on("fail", () => finished.then(() => Promise.reject(new Error("a bug"))))
    .on("hang", () => new Promise<void>(() => {}))
    .on("quick", () => ({}));
  const node = await startNode(socket().channel("room:*", uploads), { guards: { memoryBytes: 1_000_000 } });

  async function joined() {
    const client = await node.connect();
    await client.join("room:1");

    const push = async (event: string, payload: object = {}) => {
      client.send(["1", "2", "room:1", event, payload]);
      return JSON.stringify(await client.received());
    };
    return { client, push };
  }

  const takesHeavy = async () => (await (await joined()).push("quick", heavy)).includes('"ok"');
  return { node, finish, joined, takesHeavy };
}

describe("messages that fill the memory of a node", () => {
  it.each(["slow", "fail"])(
    "end the channel of the next large push, until the handler %s is done",
    async (event) => {
      const { node, finish, joined, takesHeavy } = await startSmallNode();
      await (await joined()).push(event, heavy);

      const other = await joined();
      expect(await other.push("quick")).toContain('"ok"');
      expect(await other.push("quick", heavy)).toContain("phx_error");
      expect(node.logger.at("warn")).toEqual(["limit exceeded"]);

      finish();
      expect(await takesHeavy()).toBe(true);
    },
  );

  it("end the channel of the client that holds most, before those of others", async () => {
    const { joined, takesHeavy } = await startSmallNode();
    const { push } = await joined();

    expect(await push("slow", { text: "[".repeat(2_500) })).toBe("[]");
    expect(await push("slow")).toContain("phx_error");
    expect(await takesHeavy()).toBe(true);
  });

  it("count while they wait behind a handler", async () => {
    const { finish, joined, takesHeavy } = await startSmallNode();
    const { push } = await joined();
    await push("slow");
    await push("quick", heavy);
    expect(await takesHeavy()).toBe(false);

    finish();
    expect(await takesHeavy()).toBe(true);
  });

  it("are freed when their channel ends", async () => {
    const { joined, takesHeavy } = await startSmallNode();
    const { push } = await joined();
    await push("slow");
    await push("quick", heavy);

    expect(await push("quick", heavy)).toContain("phx_error");
    expect(await takesHeavy()).toBe(true);
  });

  it("refuse large joins for as long as a join runs, also after its client has gone", async () => {
    const { node, finish } = await startSmallNode();
    const join = async (params = {}) =>
      JSON.stringify(await (await node.connect()).join("room:1", "1", params));
    const first = await node.connect();
    await first.join("room:slow", "1", heavy);
    first.hangUp();

    expect(await join({ token: "x".repeat(4_000) })).toContain('"ok"');
    expect(await join(heavy)).toContain("too many joins");

    finish();
    await first.received();
    for (const _time of [1, 2]) expect(await join(heavy)).toContain('"ok"');
  });

  it("stop counting when they are collected, if their handler never returns", async () => {
    const { joined, takesHeavy } = await startSmallNode();
    await joined().then(async ({ client, push }) => {
      await push("hang", heavy);
      expect(await takesHeavy()).toBe(false);
      client.hangUp();
    });

    await vi.waitFor(async () => {
      collectGarbage();
      expect(await takesHeavy()).toBe(true);
    }, 10_000);
  });
});
