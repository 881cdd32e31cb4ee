import { afterEach, describe, expect, it, vi } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { ChannelError, type Client, connect, presenceList } from "../../src/client.js";
import { channel, type Endpoint, error, presence, refuse, reply, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { speedUpTime } from "../support/fast-time.js";
import { until } from "../support/wait.js";

const people = presence<{ color: string }, { initial: string }>({
  fetch: (_topic, all) =>
    Object.fromEntries(Object.entries(all).map(([key, one]) => [key, { ...one, initial: key.charAt(0) }])),
});

interface User {
  readonly name: string;
}

const room = channel<{ said: { body: string; at: Date } }, User>()
  .join(z.object({ color: z.string().default("grey") }), (ch, { color }) => {
    if (ch.topic === "room:secret") return error({ reason: "unauthorized" });
    ch.afterJoin(() => {
      people.track(ch, ch.assigns.name, { color });
      people.pushState(ch);
    });
    return { you: ch.assigns.name };
  })
  .on("say", z.object({ body: z.string().min(1) }), (ch, { body }) => {
    ch.broadcast("said", { body, at: new Date(0) });
  })
  .on("double", z.object({ n: z.number() }), (_ch, { n }) => ({ n: n * 2 }))
  .on("busy", () => reply("busy", { reason: "try later" }));

const tokens: string[] = [];
const app = socket({
  connect: ({ authToken }) => {
    tokens.push(authToken ?? "");
    return authToken === "bad" ? refuse() : { name: authToken ?? "guest" };
  },
  id: ({ assigns }) => `user:${assigns.name}`,
}).channel("room:*", room);
type App = typeof app;

describe("the typed client", () => {
  const start = useEndpoints();
  const clients: { disconnect(): void }[] = [];
  const endpoints: Endpoint[] = [];
  afterEach(() => {
    for (const client of clients.splice(0)) client.disconnect();
  });

  async function open(token?: () => string | Promise<string>): Promise<Client<App>> {
    const mounted = { "/socket": app };
    const { port, endpoint } = await start({ sockets: mounted, presence: people });
    endpoints.push(endpoint);
    const client = connect<App>(`ws://127.0.0.1:${port}/socket`, {
      transport: WebSocket,
      ...(token && { token }),
    });
    clients.push(client);
    return client;
  }

  it("joins, pushes and receives replies and events", async () => {
    const lobby = (await open(() => "Ada")).channel("room:lobby");
    const received: string[] = [];
    lobby.on("said", ({ body, at }) => received.push(`${body} ${at}`));
    expect(await lobby.join({ color: "blue" })).toEqual({ you: "Ada" });
    lobby.push("say", { body: "hello" });
    expect(await lobby.push("double", { n: 21 })).toEqual({ n: 42 });
    expect(received).toEqual(["hello 1970-01-01T00:00:00.000Z"]);
  });

  it("rejects a refused join with its reason, and does not retry", async () => {
    const secret = (await open()).channel("room:secret");
    const refused = secret.join();
    await expect(refused).rejects.toThrow("join room:secret: unauthorized");
    await expect(refused).rejects.toMatchObject({ status: "error", reason: "unauthorized" });
    expect(secret.status).toBe("closed");
  });

  it("rejects a push with the issues of its schema, or with the status of the reply", async () => {
    const lobby = (await open()).channel("room:lobby");
    await lobby.join();
    // Programs without types can send this payload.
    const wrong = lobby.push("double", { n: "21" } as unknown as { n: number });
    const caught = await wrong.catch((cause: unknown) => cause);
    expect(caught).toBeInstanceOf(ChannelError);
    expect(caught).toMatchObject({ reason: "invalid payload", issues: [{ path: ["n"] }] });
    const busy: Promise<unknown> = Promise.resolve(lobby.push("busy"));
    await expect(busy).rejects.toMatchObject({ status: "busy", reason: "try later" });
  });

  it("throws for a push before join", async () => {
    const lobby = (await open()).channel("room:lobby");
    expect(() => lobby.push("double", { n: 1 })).toThrow("push double: join room:lobby first");
  });

  it("can leave a topic and join it again, with the same listeners", async () => {
    const lobby = (await open()).channel("room:lobby");
    const received: string[] = [];
    const off = lobby.on("said", ({ body }) => received.push(body));
    await lobby.join();
    lobby.leave();
    expect(lobby.status).toBe("closed");
    await lobby.join();
    lobby.push("say", { body: "again" });
    await until(() => received.length > 0, "the event arrives");
    off();
    lobby.push("say", { body: "missed" });
    await lobby.push("double", { n: 1 });
    expect(received).toEqual(["again"]);
  });

  it("fetches a new token for each connection, and joins its topics again", async () => {
    tokens.length = 0;
    let count = 0;
    const client = await open(async () => `t${++count}`);
    const lobby = client.channel("room:lobby");
    const statuses: string[] = [];
    lobby.onStatus(() => statuses.at(-1) === lobby.status || statuses.push(lobby.status));
    await lobby.join();
    endpoints.at(-1)?.disconnect("user:t1");
    await until(() => statuses.length === 4, "the topic is joined again");
    expect(statuses).toEqual(["joining", "joined", "errored", "joined"]);
    expect(tokens).toEqual(["t1", "t2"]);
    expect(await lobby.push("double", { n: 2 })).toEqual({ n: 4 });
  });

  it("connects again after the token function has thrown an error, and names only this error", async () => {
    speedUpTime(10);
    let count = 0;
    const token = () => {
      count += 1;
      if (count === 1) throw new Error("the sign-in server is down");
      return "Ada";
    };
    const [consoleError, consoleWarn] = [vi.spyOn(console, "error"), vi.spyOn(console, "warn")];
    consoleError.mockImplementation(() => {});
    const lobby = (await open(token)).channel("room:lobby");
    expect(await lobby.join()).toEqual({ you: "Ada" });
    const message = "the function `token` failed: Error: the sign-in server is down";
    expect(consoleError.mock.calls).toEqual([["simurgh:", expect.objectContaining({ message })]]);
    expect(consoleWarn).not.toHaveBeenCalled();
    consoleError.mockRestore();
  });

  it("lists presences after each change", async () => {
    const client = await open(() => "Ada");
    const lobby = client.channel("room:lobby");
    const list = presenceList<{ color: string }, { initial: string }>(lobby);
    await lobby.join({ color: "red" });
    await until(() => list.entries.length > 0, "the list has an entry");
    expect(list.entries).toMatchObject([{ key: "Ada", initial: "A", metas: [{ color: "red" }] }]);
    expect(list.entries[0]?.initial).toBe("A");
    expect(list.entries).toBe(list.entries);
  });
});
