import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { connect } from "../../../src/client/connect.js";
import { ClientRateLimiter } from "../../../src/limits/client-rate-limiter.js";
import { socketLimitDefaults } from "../../../src/options/socket-limits.js";
import { Prng } from "../../support/prng.js";
import { createTransport, type ServerEnd, type ServerSide } from "../client/network.js";
import { SimulatedServer } from "../client/server.js";
import { SimulatedWorld } from "../client/world.js";

const url = "ws://simulated/socket";

let uninstall = () => {};

/** Connects a client with a server in simulated time. */
function start(createServer: (world: SimulatedWorld, prng: Prng) => ServerSide) {
  const prng = new Prng(1, "time");
  const world = new SimulatedWorld(prng);
  const server = createServer(world, prng);
  const transport = createTransport(world, server);
  uninstall = world.install();
  const client = connect(url, { transport });
  return { world, client, transport };
}

/** Answers all messages with ok, and records when clients connect. */
class Acceptor implements ServerSide {
  isUp = true;
  readonly times: number[] = [];
  readonly #world: SimulatedWorld;
  end: ServerEnd | undefined;

  constructor(world: SimulatedWorld) {
    this.#world = world;
  }

  opened(end: ServerEnd): void {
    this.end = end;
    this.times.push(this.#world.now());
  }

  received(end: ServerEnd, data: string): void {
    const [joinRef, ref, topic] = JSON.parse(data);
    end.send([joinRef, ref, topic, "phx_reply", { status: "ok", response: {} }]);
  }

  closed(): void {}
}

describe("the client in time", () => {
  const warn = vi.spyOn(console, "warn");
  beforeEach(() => void warn.mockReset().mockImplementation(() => {}));
  afterEach(() => {
    uninstall();
    warn.mockReset();
  });

  /** Connects to an {@link Acceptor}, closes the connection after some time, and returns the pause until the next one. */
  async function pauseAfter(openMs: number, code: number): Promise<number> {
    let acceptor: Acceptor | undefined;
    const { world, client } = start((world) => {
      acceptor = new Acceptor(world);
      return acceptor;
    });
    await world.run(openMs);
    const lostMs = world.now();
    acceptor?.end?.cut(code);
    await world.run(20_000);
    client.disconnect();
    return (acceptor?.times[1] ?? Number.NaN) - lostMs;
  }

  it("lets the process end after its topics were left and it was disconnected", async () => {
    const { world, client, transport } = start((world) => new Acceptor(world));
    const other = connect(url, { transport });
    const room = client.channel("room:1");
    void room.join();
    await world.run(1_000);
    room.leave();
    for (const one of [client, other]) one.disconnect();
    await world.run(1_000);
    expect(world.timers).toBe(0);
  });

  it("lets the process end if it is disconnected while it waits for a token", async () => {
    const prng = new Prng(1, "token");
    const world = new SimulatedWorld(prng);
    uninstall = world.install();
    const consoleError = vi.spyOn(console, "error").mockImplementation(() => {});
    let isOnline = true;
    const token = () => (isOnline ? "token" : Promise.reject(new Error("offline")));
    const client = connect(url, { transport: createTransport(world, new Acceptor(world)), token });
    await world.run(1_000);
    isOnline = false;
    const renewed = client.renewToken();
    await world.run(1_000);
    client.disconnect();
    await renewed;
    await world.run(1_000);
    consoleError.mockRestore();
    expect(world.timers).toBe(0);
  });

  it("reconnects within a second", async () => {
    expect(await pauseAfter(60_000, 1006)).toBeLessThan(1_000);
    expect(await pauseAfter(60_000, 1012)).toBeLessThan(1_000);
  });

  it("tries later if the server says so", async () => {
    expect(await pauseAfter(60_000, 1013)).toBeGreaterThan(5_000);
  });

  /** Connects to a server that closes each connection some time after it has answered. */
  function startClosing(openMs: () => number) {
    let times: readonly number[] = [];
    const started = start((world) => {
      const acceptor = new Acceptor(world);
      times = acceptor.times;
      acceptor.received = (end, data) => {
        Acceptor.prototype.received.call(acceptor, end, data);
        world.after(openMs(), () => end.cut(1011));
      };
      return acceptor;
    });
    return { ...started, times };
  }

  it.each([
    ["before its answer arrives", 0],
    ["after its answer has arrived", 200],
  ])("connects less and less often to a server that accepts, and closes %s", async (_when, openMs) => {
    const { world, client, times } = startClosing(() => openMs);
    await world.run(60_000);

    expect(times.length).toBeGreaterThan(5);
    expect(times.length).toBeLessThan(25);
    client.disconnect();
  });

  it("reconnects quickly again once a connection has lasted", async () => {
    let openMs = 200;
    const { world, client, times } = startClosing(() => openMs);
    await world.run(60_000);

    const shortOnes = times.length;
    openMs = 11_000;
    await world.run(60_000);

    const longOnes = times.slice(shortOnes);
    const pausesMs = longOnes.slice(1).map((atMs, index) => atMs - (longOnes[index] ?? 0) - openMs);
    expect(pausesMs.length).toBeGreaterThan(2);
    expect(Math.max(...pausesMs)).toBeLessThan(1_000);
    client.disconnect();
  });

  /** Connects to a server that refuses the first join. Resolves with the topic's status a minute later. */
  async function statusAfterRefusal(
    refusal: object,
    hello: object = { frame_bytes: 1_000_000 },
  ): Promise<string> {
    let joins = 0;
    const { world, client } = start((world) => {
      const acceptor = new Acceptor(world);
      acceptor.received = (end, data) => {
        const [joinRef, ref, topic, event] = JSON.parse(data);
        const isRefused = event === "phx_join" && ++joins === 1;
        const response = event === "heartbeat" ? hello : {};
        const reply = isRefused ? { status: "error", response, ...refusal } : { status: "ok", response };
        end.send([joinRef, ref, topic, "phx_reply", reply]);
      };
      return acceptor;
    });

    const room = client.channel("room:1");
    void Promise.allSettled([room.join()]);
    await world.run(60_000);

    const { status } = room;
    client.disconnect();
    return status;
  }

  it.each([
    "join_crashed",
    "join_timeout",
    "too_many_joins",
    "rate_limited",
    "history_not_available",
    "token_unavailable",
    "too_many_tokens",
    "store_unavailable",
    "nodes_have_no_common_store",
    "room_needs_a_newer_release",
    "room_busy",
    "store_full",
  ])("joins again after the refusal %s", async (code) => {
    expect(await statusAfterRefusal({ code })).toBe("joined");
  });

  it("does not join again after a final refusal", async () => {
    expect(await statusAfterRefusal({ code: "unmatched_topic" })).toBe("closed");
    expect(await statusAfterRefusal({ code: "action_crashed" })).toBe("closed");
  });

  it.each([
    ["join crashed", "joined"],
    ["join not allowed", "closed"],
    ["join timeout", "closed"],
  ])("takes Phoenix's refusal %j, which has no code, and is then %s", async (reason, status) => {
    expect(await statusAfterRefusal({ response: { reason } }, {})).toBe(status);
  });

  it("says after some seconds why it cannot connect, until it can", async () => {
    let acceptor: Acceptor | undefined;
    const { world, client } = start((world) => {
      acceptor = new Acceptor(world);
      acceptor.isUp = false;
      return acceptor;
    });
    const errors: (string | undefined)[] = [];
    client.onStatus(() => errors.push(client.error?.message));
    await world.run(30_000);
    expect(errors).toEqual([expect.stringContaining("cannot connect to ws://simulated/socket/websocket")]);
    expect(warn).toHaveBeenCalledTimes(1);
    if (acceptor) acceptor.isUp = true;
    await world.run(30_000);
    expect(client).toMatchObject({ status: "open", error: undefined });
    client.disconnect();
  });

  it("notices within seconds that the connection died while the computer slept", async () => {
    let server: SimulatedServer | undefined;
    const { world, client } = start((world, prng) => {
      server = new SimulatedServer(world, prng);
      server.isFaulty = false;
      return server;
    });
    const room = client.channel("kept");
    const received: unknown[] = [];
    room.on("new_msg", (message) => received.push(message));
    void room.join({ since: "" });
    await world.run(5_000);
    // The reply to this push is lost.
    const push = room.push("say", { n: 1 });
    const rejected = expect(push).rejects.toMatchObject({ status: "timeout" });
    for (let ms = 0; ms < 200 && server?.log.length === 0; ms++) await world.run(1);
    server?.log.length === 1 || expect.fail("the push has not arrived");
    for (const end of server?.ends ?? []) end.cut();
    world.sleep(130_000);
    await world.run(10_000);
    expect(room.status).toBe("joined");
    await rejected;
    // The server has forgotten the id of the push, so it would be a new one.
    expect(server?.log).toEqual([1]);
    expect(received).toEqual([{ n: 1 }]);
    client.disconnect();
  });

  /** A server with the rate limits of a socket. */
  function startLimited(limits: Partial<typeof socketLimitDefaults>) {
    const all = { ...socketLimitDefaults, ...limits };
    const counts = { refused: 0, closed: 0, accepted: [] as number[] };
    const started = start((world) => {
      const limiter = new ClientRateLimiter(all);
      return {
        isUp: true,
        opened() {},
        closed: () => void counts.closed++,
        received(end, data) {
          const [joinRef, ref, topic, event, payload] = JSON.parse(data);
          const refusal = limiter.charge(data.length, world.now());
          const reply = (status: string, response: object, code?: string) =>
            end.send([joinRef, ref, topic, "phx_reply", { status, response, code }]);
          if (refusal) {
            counts.refused++;
            return reply(
              "error",
              { reason: "rate limited", retry_after_ms: refusal.retryAfterMs },
              "rate_limited",
            );
          }
          if (event === "say") counts.accepted.push(payload.n);
          const own = { frame_bytes: 1_000_000, bytes_per_s: all.bytesPerS, bytes_burst: all.bytesBurstMax };
          const rates = { messages_per_s: all.messagesPerS, messages_burst: all.messagesBurstMax };
          reply("ok", payload.client ? { ...own, ...rates } : {});
        },
      };
    });
    return { ...started, counts };
  }

  it("sends 20 MB in pieces of 64 KiB, without a refusal", async () => {
    const { world, client, counts } = startLimited({});
    const room = client.channel("room:1");
    void room.join();
    const piece = "x".repeat(65_536);
    const replies = Array.from({ length: 306 }, (_, n) => room.push("say", { n, piece }));
    await world.run(45_000);
    await Promise.all(replies);
    expect(counts.accepted).toEqual(replies.map((_, n) => n));
    expect(counts).toMatchObject({ refused: 0, closed: 0 });
    client.disconnect();
  });

  it("drops positions of a cursor that are too many, but no other push and not the connection", async () => {
    const { world, client, counts } = startLimited({ messagesPerS: 20, messagesBurstMax: 100 });
    const room = client.channel("room:1");
    void room.join();
    await world.run(1_000);
    const reasons = new Map<unknown, number>();
    const messages: Promise<unknown>[] = [];
    for (let n = 0; n < 60 * 60; n++) {
      room.push("say", { n }).catch(({ reason }) => reasons.set(reason, (reasons.get(reason) ?? 0) + 1));
      if (n % 300 === 299) messages.push(room.push("chat", { n }));
      await world.run(1_000 / 60);
    }
    await world.run(5_000);
    await Promise.all(messages);
    expect(counts).toMatchObject({ refused: 0, closed: 0 });
    expect([...reasons.keys()]).toEqual(["rate limited"]);
    // The server accepts 20 each second. The latest position arrives.
    expect(counts.accepted.length).toBeGreaterThan(1_000);
    expect(counts.accepted.at(-1)).toBe(60 * 60 - 1);
    client.disconnect();
  });
});
