import { describe, expect, it } from "vitest";
import { z } from "zod";
import { channel } from "../../src/channels/channel-definition.js";
import type { ChannelContext } from "../../src/channels/channel-types.js";
import { type ChannelEvent, type ChannelState, nextState } from "../../src/channels/life-cycle.js";
import { socket } from "../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { heads, startNode, turn } from "../support/channels/node.js";

type Context = ChannelContext<object, AnyEvents>;

/** A promise that the test resolves. */
function gate() {
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open };
}

describe("the table of transitions", () => {
  const events: readonly ChannelEvent[] = ["ask", "accept", "refuse", "answer", "lose", "stop", "terminate"];

  /** All sequences of events from a state to the end. `finish` only follows `terminate`, and is left out. */
  function pathsFrom(state: ChannelState): ChannelEvent[][] {
    if (state === "ended" || state === "terminating") return [[]];

    const paths = events.flatMap((event) => {
      try {
        return [{ event, next: nextState(state, event) }];
      } catch {
        return [];
      }
    });
    expect(paths, `a way out of ${state}`).not.toEqual([]);
    return paths.flatMap(({ event, next }) => pathsFrom(next).map((rest) => [event, ...rest]));
  }

  it("leads to terminate exactly if join has accepted the client", () => {
    const paths = pathsFrom("checking");
    expect(paths).toHaveLength(7);
    for (const path of paths) expect(path.includes("terminate"), path.join()).toBe(path.includes("accept"));
  });
});

describe("a channel that ends while a handler runs", () => {
  async function startBusy() {
    const { opened, open } = gate();
    const log: string[] = [];
    const contexts: Context[] = [];
    const room = channel<AnyEvents>()
      .join((ch) => void contexts.push(ch))
      .on("slow", async (ch) => {
        await opened;
        ch.push("late", {});
      })
      .on("say", () => void log.push("say"))
      .terminate((_ch, { kind }) => void log.push(kind));
    const client = await (await startNode(socket().channel("room:*", room))).connect();
    await client.join("room:1");

    client.send(["1", "2", "room:1", "slow", {}]);
    client.send(["1", "3", "room:1", "say", {}]);
    return { client, log, contexts, open };
  }

  it("after a stop, sends the pushes of that handler and drops the waiting messages", async () => {
    const { client, log, contexts, open } = await startBusy();
    contexts[0]?.stop();
    open();

    expect(heads(await client.received())).toEqual(["1 1 room:1 phx_close", "1 null room:1 late"]);
    expect(log).toEqual(["stopped"]);
  });

  it("after a second join, drops the pushes of that handler and handles the waiting messages", async () => {
    const { client, log, open } = await startBusy();
    await client.join("room:1", "9");
    open();

    expect(await client.received()).toEqual([]);
    expect(log).toEqual(["say", "rejoined"]);
  });
});

it("a disconnect between two turns of a full mailbox: terminate follows the last message", async () => {
  const { opened, open } = gate();
  const log: string[] = [];
  const room = channel<AnyEvents>()
    .join(() => {})
    .on("slow", () => opened)
    .on("say", () => void log.push("say"))
    .terminate(() => void log.push("terminate"));
  const node = await startNode(socket().channel("room:*", room), { limits: { inboxMax: 5_000 } });
  const client = await node.connect();
  await client.join("room:1");

  client.send(["1", null, "room:1", "slow", {}]);
  for (let i = 0; i < 3_500; i++) client.send(["1", null, "room:1", "say", {}]);
  open();
  await turn();
  expect(log.length).toBeLessThan(3_500);
  client.session.close(1001, "disconnect");

  for (let i = 0; i < 5; i++) await turn();
  expect(log.indexOf("terminate")).toBe(3_500);
});

describe("a join", () => {
  it("whose reply cannot be encoded is crashed for the client and for terminate", async () => {
    const kinds: string[] = [];
    const room = channel<AnyEvents>()
      .join(() => ({ id: 1n as unknown }))
      .terminate((_ch, { kind }) => void kinds.push(kind));
    const client = await (await startNode(socket().channel("room:*", room))).connect();

    expect(heads(await client.join("room:1"))).toEqual(["1 1 room:1 phx_reply error"]);
    expect(kinds).toEqual(["crashed"]);
  });

  it("does not call the application if the client disconnects while the params are checked", async () => {
    const { opened, open } = gate();
    let joins = 0;
    const slowSchema = z.object({}).refine(() => opened.then(() => true));
    const room = channel<AnyEvents>().join(slowSchema, () => void joins++);
    const node = await startNode(socket().channel("room:*", room));
    const client = await node.connect();

    await client.join("room:1");
    client.hangUp();
    await turn();
    open();
    await turn();
    expect(joins).toBe(0);
    expect(node.logger.at("error")).toEqual([]);
  });
});
