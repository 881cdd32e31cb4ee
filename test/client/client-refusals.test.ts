import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { connect } from "../../src/client.js";
import { channel, error, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { until } from "../support/wait.js";

/** What the next joins do in place of the usual checks. */
const failures: (() => ReturnType<typeof error>)[] = [];
let joins = 0;

const room = channel<{ said: { n: number } }, { user: string }>()
  .history("said")
  .join(z.object({ password: z.string().optional() }), (ch, { password }) => {
    joins++;
    const failure = failures.shift();
    if (failure) return failure();
    if (ch.topic === "room:locked" && password !== "right") return error({ reason: "wrong password" });
    if (ch.topic === "room:members" && ch.assigns.user === "guest") return error({ reason: "members only" });
    return { joins };
  });
const app = socket({ connect: ({ authToken }) => ({ user: authToken ?? "" }), id: () => "everyone" }).channel(
  "room:*",
  room,
);

describe("a refused join", () => {
  const start = useEndpoints();
  let user = "";
  beforeEach(() => {
    user = "guest";
    joins = 0;
    failures.length = 0;
    vi.spyOn(console, "warn").mockImplementation(() => {});
    // The pauses between attempts are random.
    vi.spyOn(Math, "random").mockReturnValue(0.01);
  });
  afterEach(() => void vi.restoreAllMocks());

  async function open() {
    const { port, endpoint } = await start({ sockets: { "/socket": app } });
    const client = connect<typeof app>(`ws://127.0.0.1:${port}/socket`, {
      transport: WebSocket,
      token: () => user,
    });
    onTestFinished(client.disconnect);
    return { client, endpoint };
  }

  it("is repeated if the handler has thrown, and says why meanwhile", async () => {
    const { client } = await open();
    failures.push(() => {
      throw new Error("the database is away");
    });
    const lobby = client.channel("room:lobby");
    const states: unknown[] = [];
    lobby.onStatus(() => states.push([lobby.status, lobby.error?.code]));

    expect(await lobby.join()).toEqual({ joins: 2 });
    expect(states).toEqual([
      ["joining", undefined],
      ["errored", "join_crashed"],
      ["joined", undefined],
    ]);
    expect(console.warn).toHaveBeenCalledWith(
      "simurgh: join room:lobby: join crashed; the client tries again",
    );
  });

  it("is repeated if the application asks for that", async () => {
    const { client } = await open();
    failures.push(() => error({ reason: "the room is full", retry_after_ms: 10 }));
    expect(await client.channel("room:lobby").join()).toEqual({ joins: 2 });
  });

  it.each(["join not allowed", "join crashed"])("is final if the application says %j", async (reason) => {
    const { client, endpoint } = await open();
    const lobby = client.channel("room:lobby");
    await lobby.join();

    failures.push(() => error({ reason }));
    endpoint.disconnect("everyone");
    await until(() => lobby.status === "closed" || joins > 2, "the client has decided");
    expect(lobby).toMatchObject({ status: "closed", error: { reason, code: undefined } });
  });

  it("can be tried again with other params, for all handles that have not left", async () => {
    const { client } = await open();
    const [form, list, gone] = [1, 2, 3].map(() => client.channel("room:locked"));
    if (!form || !list || !gone) throw new Error("three handles");
    const results = await Promise.allSettled([form.join({ password: "wrong" }), list.join(), gone.join()]);
    expect(results.map(({ status }) => status)).toEqual(["rejected", "rejected", "rejected"]);
    gone.leave();

    await expect(form.rejoin()).rejects.toMatchObject({ reason: "wrong password" });
    expect(await form.rejoin({ password: "right" })).toEqual({ joins: 3 });
    expect([form.status, list.status, gone.status]).toEqual(["joined", "joined", "closed"]);
    expect(list.error).toBeUndefined();
  });

  it("continues with the missed messages when it is tried again", async () => {
    const { client, endpoint } = await open();
    const lobby = client.channel("room:lobby");
    const received: number[] = [];
    lobby.on("said", ({ n }) => received.push(n));
    await lobby.join({ since: "-5" });
    endpoint.broadcast("room:lobby", "said", { n: 1 });
    await until(() => received.length === 1, "the first message");

    failures.push(() => error({ reason: "not now" }));
    await expect(lobby.rejoin()).rejects.toMatchObject({ reason: "not now" });
    endpoint.broadcast("room:lobby", "said", { n: 2 });
    await lobby.rejoin();
    await until(() => received.includes(2), "the missed message");
    expect(received).toEqual([1, 2]);
  });

  it("is tried again after a sign-in, unless the page has joined with another handle", async () => {
    const { client } = await open();
    const [members, abandoned] = [client.channel("room:members"), client.channel("room:locked")];
    await expect(members.join()).rejects.toMatchObject({ reason: "members only" });
    await expect(abandoned.join()).rejects.toMatchObject({ reason: "wrong password" });
    await client.channel("room:locked").join({ password: "right" });

    user = "ada";
    await client.renewToken();
    await until(() => members.status === "joined", "the topic is joined", 5_000);
    expect(abandoned.status).toBe("closed");
  });
});
