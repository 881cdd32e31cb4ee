import { once } from "node:events";
import { describe, expect, it, onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { bindChannel } from "../../src/bindings.js";
import { connect } from "../../src/client.js";
import { channel, error, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { type Rewrite, tappedClient } from "../support/clients/tapped-client.js";
import { deferred, until } from "../support/wait.js";

const initial = () => ({ count: 0 });
const room = () =>
  channel()
    .state(initial)
    .join(() => ({ seat: 1 }));

function createApp() {
  let loads = 0;
  let enters = 0;
  const loaded = deferred();

  const kept = channel<{ added: { count: number } }>()
    .history("added")
    .state(initial)
    .join(() => {})
    .action("add", (room) => room.broadcast("added", { count: ++room.state.count }));
  const blind = room().view((): object => {
    throw new Error("no hand");
  });
  const club = room()
    .enter(() => {})
    .action("quit", (room) => room.member && room.remove(room.member));
  const crowded = channel<object, { text: string }>()
    .state(initial)
    .join((ch) => {
      ch.assigns.text = "x".repeat(3_000);
    })
    .enter(() => {});
  const flaky = channel()
    .state(async () => {
      if (++loads === 1) throw new Error("the database is away");
      return initial();
    })
    .join(() => {});
  const brief = channel()
    .state(() => loaded.promise.then(initial))
    .join(() => {})
    .enter((room) => {
      if (++enters === 1) room.end();
    });

  const app = socket({ connect: () => ({ text: "" }) })
    .channel("room", room())
    .channel(
      "plain",
      channel().join(() => ({ seat: 1 })),
    )
    .channel(
      "binary",
      channel()
        .state(initial)
        .join(() => new Uint8Array([1])),
    )
    .channel("kept", kept)
    .channel("blind", blind)
    .channel("club", club)
    .channel("crowded", crowded)
    .channel("flaky", flaky)
    .channel("brief", brief)
    .channel(
      "missing",
      channel()
        .state(initial, { onlyExisting: true })
        .join(() => {}),
    )
    .channel(
      "unknown",
      channel()
        .state(async () => error({ reason: "no such page" }))
        .join(() => {}),
    )
    .channel(
      "full",
      room().enter(() => error({ reason: "table is full" })),
    );
  return { app, finishLoad: loaded.resolve };
}

type App = ReturnType<typeof createApp>["app"];

describe("the join of a room", () => {
  const start = useEndpoints();

  async function open(rewrite?: Rewrite) {
    const { app, finishLoad } = createApp();
    const { port } = await start({
      sockets: { "/socket": { socket: app, longpoll: true } },
      secretKeyBase: "a".repeat(64),
      rooms: { stateBytesMax: 2_000 },
    });
    const tapped = tappedClient<App>(port, rewrite);

    /** Resolves when the server has answered all joins of the next connection. */
    async function reconnect() {
      tapped.cut();
      await until(() => tapped.down.count('"hello"') === 2, "the next connection");
      await tapped.client.channel("plain").join();
    }
    return { ...tapped, port, reconnect, finishLoad };
  }

  it("resolves with the application's reply when the state is there, for each handle", async () => {
    const { client, down } = await open();
    const join = async () => {
      const handle = client.channel("room");
      return [await handle.join(), handle.state];
    };

    down.hold("room_state");
    const first = join();
    await until(() => down.count("room_state"), "the state is on its way");
    const second = join();
    down.release();

    expect([await first, await second, await join()]).toEqual(Array(3).fill([{ seat: 1 }, { count: 0 }]));
  });

  it("has the state after a binary reply", async () => {
    const handle = (await open()).client.channel("binary");

    expect(await handle.join()).toEqual(new Uint8Array([1]).buffer);
    expect(handle.state).toEqual({ count: 0 });
  });

  it("has the state over long poll", async () => {
    const { port } = await open();
    class Blocked {
      close() {}
    }
    const client = connect<App>(`ws://127.0.0.1:${port}/socket`, {
      transport: Blocked,
      longPollFallbackMs: 1,
    });
    onTestFinished(() => client.disconnect());

    const handle = client.channel("room");
    await handle.join();
    expect(handle.state).toEqual({ count: 0 });
  });

  it("never shows a binding as joined without a state", async () => {
    const binding = bindChannel((await open()).client, "room");
    const seen = new Set<string>();
    onTestFinished(
      binding.subscribe(() => seen.add(`${binding.get().status} ${binding.get().state?.count}`)),
    );

    await until(() => seen.has("joined 0"), "the state");
    expect(seen).not.toContain("joined undefined");
  });

  it.each(["at once", "after a lost connection"])(
    "has the state %s, and later listeners get the history",
    async (when) => {
      const { client, port, down, cut } = await open();
      const writer = tappedClient<App>(port).client.channel("kept");
      await writer.join();
      await Promise.all([writer.push("add"), writer.push("add")]);

      const handle = client.channel("kept");
      const seen: unknown[] = [];
      handle.onState((state) => seen.push(state));
      down.hold("room_state");
      const joined = handle.join({ since: "-5" }).then(() => handle.state);
      await until(() => down.count("room_state"), "the state is on its way");
      if (when === "at once") down.release();
      else cut();

      expect(await joined).toEqual({ count: 2 });
      handle.onHistory(({ recovered }) => seen.push(recovered));
      handle.on("added", ({ count }) => seen.push(count));
      await handle.push("add");
      expect(seen).toEqual([true, 1, 2, { count: 2 }, 3, { count: 3 }]);
    },
  );

  it("goes on waiting if the channel fails before its state", async () => {
    let states = 0;
    const failOnce: Rewrite = (frame) =>
      frame.replace("room_state", (event) => (++states === 1 ? "phx_error" : event));
    const handle = (await open(failOnce)).client.channel("room");

    await handle.join();
    expect([states, handle.state]).toEqual([2, { count: 0 }]);
  });

  it("does not wait for a state that the server has not promised", async () => {
    const { client, down } = await open((frame) => (frame.includes("phx_room_joining") ? undefined : frame));
    down.hold("room_state");

    expect(await client.channel("room").join()).toEqual({ seat: 1 });
  });

  it("sends other Phoenix clients only the reply and the state", async () => {
    const { port } = await open();
    const raw = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
    const events: unknown[] = [];
    raw.on("message", (data) => events.push(JSON.parse(String(data))[3]));
    await once(raw, "open");

    raw.send(JSON.stringify(["1", "1", "room", "phx_join", {}]));
    await until(() => events.includes("room_state"), "the state");
    expect(events).toEqual(["phx_reply", "room_state"]);
  });

  it.each([
    ["blind", { status: "closed", reason: "view crashed" }],
    ["missing", { reason: "room not found", code: "room_not_found" }],
    ["crowded", { reason: "too many members", code: "too_many_members" }],
    ["unknown", { reason: "no such page", code: undefined }],
    ["full", { reason: "table is full", code: undefined }],
  ] as const)("fails for good in %s with %o", async (topic, expected) => {
    const { client, up, reconnect } = await open();
    const handle = client.channel(topic);

    await expect(handle.join()).rejects.toMatchObject(expected);
    await reconnect();

    expect(handle).toMatchObject({ status: "closed", hasEnded: false, error: expected });
    expect(up.count(`"${topic}","phx_join"`)).toBe(1);
  });

  it("is not repeated for a member that was removed", async () => {
    const { client, up, reconnect } = await open();
    const handle = client.channel("club");
    await handle.join();

    await handle.push("quit");
    await until(() => handle.status === "closed", "the close");
    await reconnect();

    expect(handle).toMatchObject({
      status: "closed",
      hasEnded: false,
      error: { reason: "removed from room" },
    });
    expect(up.count('"club","phx_join"')).toBe(1);
  });

  it("is repeated after a load that has failed", async () => {
    const handle = (await open()).client.channel("flaky");
    const codes: unknown[] = [];
    handle.onStatus(() => codes.push(handle.error?.code));

    await handle.join();
    expect(codes).toEqual([undefined, "join_crashed", undefined]);
    expect(handle.state).toEqual({ count: 0 });
  });

  it("is repeated if the room ends before the client has entered", async () => {
    const first = await open();
    const second = tappedClient<App>(first.port);
    const codes: unknown[] = [];
    const joins = [first, second].map(({ client }) => {
      const handle = client.channel("brief");
      handle.onStatus(() => codes.push(handle.error?.code));
      return handle.join().then(() => handle.state);
    });

    // Both joins wait for the load. Then the first enter ends the room.
    await until(() => first.up.count("phx_join") && second.up.count("phx_join"), "both joins");
    await tappedClient<App>(first.port).client.channel("room").join();
    first.finishLoad();

    expect(await Promise.any(joins)).toEqual({ count: 0 });
    expect(codes).toContain("room_changed");
  });
});
