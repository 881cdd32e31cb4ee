import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { connect } from "../../../src/client/connect.js";
import type { ConnectOptions } from "../../../src/client/options.js";
import { Prng } from "../../support/prng.js";
import { createTransport, type ServerEnd } from "../client/network.js";
import { SimulatedServer } from "../client/server.js";
import { SimulatedWorld } from "../client/world.js";

let stop = () => {};
beforeEach(() => {
  for (const level of ["warn", "error"] as const) vi.spyOn(console, level).mockImplementation(() => {});
});
afterEach(() => {
  stop();
  vi.restoreAllMocks();
});

/** A client of a server that works until the test breaks it, in simulated time. */
function start(options: ConnectOptions = {}) {
  const prng = new Prng(1, "recovery");
  const world = new SimulatedWorld(prng);
  const server = new SimulatedServer(world, prng);
  server.isFaulty = false;

  const uninstall = world.install();
  const client = connect("ws://simulated/socket", { transport: createTransport(world, server), ...options });
  stop = () => {
    client.disconnect();
    uninstall();
  };

  /** Runs until the condition holds. Returns the milliseconds that this took. */
  async function timeUntil(condition: () => boolean): Promise<number> {
    const startMs = world.now();
    while (!condition() && world.now() - startMs < 120_000) await world.run(100);
    return world.now() - startMs;
  }
  return { world, server, client, timeUntil };
}

/** The same with a joined topic. */
async function startJoined(topic = "plain", options: ConnectOptions = {}) {
  const started = start(options);
  const room = started.client.channel(topic);
  void room.join();
  await started.world.run(1_000);
  expect(room.status).toBe("joined");
  return { ...started, room };
}

/** Lets `answer` handle the next message with this event, in place of the server. */
function intercept(
  server: SimulatedServer,
  event: string,
  answer: (end: ServerEnd, header: unknown[]) => void,
) {
  const received = server.received.bind(server);
  server.received = (end, data) => {
    const message = JSON.parse(data);
    if (message[3] !== event) {
      received(end, data);
      return;
    }
    server.received = received;
    answer(end, message.slice(0, 3));
  };
}

const never = new Promise<string>(() => {});

describe("the function `token`", () => {
  it("is named in the error if it hangs, and is called again", async () => {
    const token = vi.fn<() => string | Promise<string>>(() => "ada").mockReturnValueOnce(never);
    const { world, client, timeUntil } = start({ token });

    await world.run(5_000);
    expect(client.error?.message).toContain("the function `token` has not returned");
    expect(await timeUntil(() => client.status === "open")).toBeLessThan(6_000);
    await world.run(1_000);
    expect(client.error).toBeUndefined();
  });

  it("may always take longer than its timeout", async () => {
    const calls: ((token: string) => void)[] = [];
    const { world, client, timeUntil } = start({
      token: () => new Promise((resolve) => calls.push(resolve)),
    });
    await world.run(25_000);

    calls[0]?.("ada");
    expect(await timeUntil(() => client.status === "open")).toBeLessThan(1_000);
  });

  it("is called again if it hangs during a sign-in", async () => {
    const token = vi.fn<() => string | Promise<string>>(() => "ada");
    const { client, timeUntil } = await startJoined("plain", { token });

    token.mockReturnValueOnce(never);
    const renewed = vi.fn();
    void client.renewToken().then(renewed);
    expect(await timeUntil(() => renewed.mock.calls.length > 0)).toBeLessThan(11_000);
  });
});

describe("a dead link", () => {
  type Started = Awaited<ReturnType<typeof startJoined>>;

  it.each<[string, number, (started: Started) => void]>([
    ["the event offline", 6_500, ({ world }) => world.dispatch("offline")],
    ["a push", 10_500, ({ room }) => void room.push("say")],
    ["a join", 18_500, ({ client }) => void client.channel("other").join()],
    ["nothing", 45_000, () => {}],
  ])("is noticed after %s within %i ms", async (_what, limitMs, act) => {
    const started = await startJoined();
    const { server, client, room, timeUntil } = started;
    server.isUp = false;
    for (const end of server.ends) end.cut();

    act(started);
    expect(await timeUntil(() => client.status !== "open")).toBeLessThan(limitMs);
    expect(room.status).toBe("errored");
  });

  it("is not assumed after `offline` if the server still answers", async () => {
    const { world, server } = await startJoined();
    world.dispatch("offline");
    await world.run(60_000);
    expect(server.connects).toBe(1);
  });

  it("is not assumed while the server handles a slow join, which holds back its heartbeats", async () => {
    const { world, server, client } = await startJoined();
    server.joinMs = 14_000;
    const rooms = ["a", "b", "c"].map((topic) => client.channel(topic));
    for (const room of rooms) void room.join();
    world.dispatch("online");

    await world.run(45_000);
    expect(rooms.map(({ status }) => status)).toEqual(["joined", "joined", "joined"]);
    expect([server.connects, server.joins]).toEqual([1, ["plain", "a", "b", "c"]]);
  });
});

describe("a failed attempt that reports an error without a close, as in Node 22", () => {
  it("is repeated at once", async () => {
    const { world, server, client, timeUntil } = await startJoined();
    Object.assign(server, { isUp: false, dialFailure: "error" });
    for (const end of server.ends) end.cut(1006);
    await world.run(1_000);

    server.isUp = true;
    expect(await timeUntil(() => client.status === "open")).toBeLessThan(3_500);
  });
});

describe("a join", () => {
  it("says that it has no reply, and is repeated", async () => {
    const { world, server, client, timeUntil } = await startJoined();
    intercept(server, "phx_join", () => {});
    const room = client.channel("other");
    void room.join();

    await world.run(17_000);
    expect(room).toMatchObject({ status: "errored", error: { status: "timeout" } });
    expect(await timeUntil(() => room.status === "joined")).toBeLessThan(8_000);
    expect(server.connects).toBe(1);
  });

  it("succeeds in the end if it always takes longer than the first timeout", async () => {
    const { server, client, timeUntil } = start();
    server.joinMs = 25_000;
    const room = client.channel("plain");
    void room.join();
    expect(await timeUntil(() => room.status === "joined")).toBeLessThan(50_000);
  });

  it("is repeated if its params throw after a reconnect, and does not stop the other topics", async () => {
    const { world, server, client } = start();
    const params = vi.fn(() => ({}));
    const [one, other] = [client.channel("one"), client.channel("other")];
    void one.join(params);
    void other.join();
    await world.run(1_000);

    params.mockImplementation(() => {
      throw new Error("no session");
    });
    for (const end of server.ends) end.cut(1006);
    await world.run(2_000);
    expect([one.error?.reason, other.status]).toEqual(["the params failed: Error: no session", "joined"]);

    params.mockReturnValue({});
    await world.run(11_000);
    expect(one).toMatchObject({ status: "joined", error: undefined });
  });

  it("is not sent if it is too large, because the server would close the connection", async () => {
    const { world, server, client } = await startJoined();
    const room = client.channel("other");
    void room.join({ photo: "x".repeat(1_000_000) });
    await world.run(1_000);
    expect([room.error?.reason, server.joins]).toEqual([expect.stringContaining("too large"), ["plain"]]);
  });
});

describe("a handle that starts late in a topic with history", () => {
  it("asks again for its messages if they are not available", async () => {
    const { world, server, client, room } = await startJoined("kept");
    void room.push("say", { n: 1 });
    await world.run(1_000);

    const refusal = {
      status: "error",
      response: { reason: "history not available" },
      code: "history_not_available",
    };
    intercept(server, "phx_history", (end, header) => end.send([...header, "phx_reply", refusal]));
    const late = client.channel("kept");
    const received: unknown[] = [];
    late.on("new_msg", (message) => received.push(message));
    void late.join({ since: "-5" });

    await world.run(2_000);
    expect(received).toEqual([{ n: 1 }]);
  });
});

describe("a push", () => {
  it.each([
    ["plain", 2_000],
    ["plain", 40_000],
    ["kept", 2_000],
  ])("in the topic %s has its own timeout of %i ms", async (topic, timeoutMs) => {
    const { server, room, timeUntil } = await startJoined(topic);
    intercept(server, "say", () => {});
    const failed = vi.fn();
    room.push("say", {}, { timeoutMs }).catch(failed);

    expect(await timeUntil(() => failed.mock.calls.length > 0)).toBe(timeoutMs);
    expect(failed).toHaveBeenCalledWith(expect.objectContaining({ status: "timeout" }));
  });

  it("refuses a timeout that is not above 0", async () => {
    const { room } = await startJoined();
    expect(() => room.push("say", {}, { timeoutMs: Number.NaN })).toThrow("timeoutMs must be above 0");
  });

  it("is rejected with the reason of its signal, and is not sent if it still waits", async () => {
    const { world, server, client } = start();
    const room = client.channel("plain");
    void room.join();
    const controller = new AbortController();
    const waiting = room.push("say", { n: 1 }, { signal: controller.signal });
    controller.abort("changed my mind");
    await world.run(1_000);
    const aborted = room.push("say", { n: 2 }, { signal: controller.signal });
    await world.run(1_000);

    expect(server.plainBroadcasts).toEqual([]);
    for (const push of [waiting, aborted]) await expect(push).rejects.toBe("changed my mind");
  });

  it("is not sent when the computer wakes up after its timeout", async () => {
    const { world, server, room } = await startJoined();
    for (const end of server.ends) end.cut(1006);
    await world.run(90);
    server.isUp = false;
    const push = room.push("say", { n: 1 });

    world.sleep(600_000);
    server.isUp = true;
    await world.run(5_000);
    expect([room.status, server.plainBroadcasts]).toEqual(["joined", []]);
    await expect(push).rejects.toMatchObject({ status: "timeout" });
  });

  it("is not handled as the next user if two sign-ins overlap", async () => {
    let user = "ada";
    const { world, server, client, room } = await startJoined("plain", { token: () => user });
    user = "omar";
    void client.renewToken();
    const ofOmar = room.push("say", { n: 1 });
    user = "ada";
    void client.renewToken();

    await world.run(5_000);
    expect(server.handledAs.size).toBe(0);
    await expect(ofOmar).rejects.toMatchObject({ reason: "another user has signed in" });
  });
});
