import { beforeEach, describe, expect, it } from "vitest";
import { channel, socket } from "../../src/index.js";
import { pass, passInLeaps, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();
/** As during a change of the secret, each cluster accepts the others, or the store would refuse it. */
const secretsOf = (own: string) => [own, "first", "later"].map((name) => `the secret of the cluster ${name}`);

/** Such as "task by first". */
let runs: string[] = [];
let lastRoom = 0;

beforeEach(() => {
  cluster().storeName = "shared";
  runs = [];
});

function app(name: string, version = 1) {
  return channel()
    .state(() => ({ isOpen: true }), { version, migrate: () => ({ isOpen: true }), idleMs: 20_000 })
    .join(() => {})
    .task("work", async () => void runs.push(`task by ${name}`))
    .timer("close", (room) => {
      runs.push(`timer by ${name}`);
      room.state.isOpen = false;
    })
    .action("look", (room) => ({ isOpen: room.state.isOpen }))
    .action("begin", (room) => {
      room.after(1_000, "close");
      room.start("work");
    });
}

/** A node without a link to the earlier ones. */
function startApart(name: string, version = 1): Promise<RoomNode> {
  cluster().side++;
  return cluster().start(app(name, version), { secretKeyBase: secretsOf(name) });
}

async function startBoth(laterVersion = 1) {
  const first = await startApart("first");
  const later = await startApart("later", laterVersion);
  await pass(4_000);
  return { first, later };
}

const call = (node: RoomNode, action: string, topic = "room:a") =>
  settled(node.endpoint.room(topic).call(action));
const stored = async (key: string) => (await (await cluster().open()).read(key)).record ?? "";
const allBy = (name: string) => [`task by ${name}`, `timer by ${name}`];

/** Who runs the task and the timer of a new room within 1.5 s. */
async function workOf(node: RoomNode): Promise<string[]> {
  runs = [];
  await call(node, "begin", `room:${++lastRoom}`);
  await pass(1_500);
  return runs;
}

describe("a secondary cluster in the same store", () => {
  it("leaves timers and tasks to the primary, and both log it", async () => {
    const { first, later } = await startBoth();
    await pass(60_000);

    expect(await workOf(first)).toEqual(allBy("first"));
    expect(await workOf(later)).toEqual(allBy("first"));
    expect(first.log.join()).toContain("another cluster uses this store");
    expect(later.log.join()).toMatch(/was in this store first.*SilenceS":30/);
    expect(await stored("phx_cluster")).not.toContain("the secret");
  });

  it("lets an action wait until the primary has fired a due timer", async () => {
    const { first, later } = await startBoth();
    await call(first, "begin");
    await pass(100);
    const thaw = first.freeze();
    await pass(1_000);

    const reply = later.endpoint.room("room:a").call("look");
    await pass(500);
    thaw();

    expect(await settled(reply)).toMatchObject({ response: { isOpen: false } });
    expect(runs).not.toContain("timer by later");
  });

  it("migrates and ends no room", async () => {
    const { first, later } = await startBoth(2);
    await call(first, "look");
    await expect(call(later, "look")).rejects.toThrow("store unavailable");
    await pass(5_000);
    first.kill();
    await pass(15_000);

    expect(JSON.parse(await stored("room:a"))).toMatchObject({ stateVersion: 1, status: "open" });
  });

  it("takes over after 30 s of silence", async () => {
    const { first, later } = await startBoth();
    first.kill();
    await call(later, "begin");

    await pass(25_000);
    expect(runs).toEqual([]);
    await pass(4_000);
    expect(runs.sort()).toEqual(allBy("later"));
  });

  it("takes over at once after a stop, and gives way if that was a restart", async () => {
    const { first, later } = await startBoth();
    await settled(first.endpoint.stop());
    await pass(2_000);
    expect(await workOf(later)).toEqual(allBy("later"));

    await startApart("first");
    await pass(2_000);
    expect(await workOf(later)).toEqual(allBy("first"));
  });

  it("leaves the primary time for a restart if it has been there for minutes", async () => {
    const { first, later } = await startBoth();
    await pass(120_000);
    await settled(first.endpoint.stop());

    await pass(15_000);
    expect(await workOf(later)).toEqual([]);
    await pass(20_000);
    expect(runs.sort()).toEqual(allBy("later"));
  });

  it("gives way if it has started during a restart of the primary", async () => {
    await settled((await startApart("first")).endpoint.stop());
    const later = await startApart("later");

    await startApart("first");
    await pass(2_000);
    expect(await workOf(later)).toEqual(allBy("first"));
  });

  it.each(["fails", "hangs"] as const)("does not take a store that %s for silence", async (access) => {
    const { first, later } = await startBoth();
    first.storeAccess = access;
    later.storeAccess = access;
    await pass(60_000);

    later.storeAccess = "ok";
    await pass(20_000);
    expect(await workOf(later)).toEqual([]);
  });

  it.each([
    ["room:*", "room:ab", "first"],
    ["room:ab", "room:*", "first"],
    ["room:ab", "room:ab", "first"],
    ["room:a", "room:ab", "later"],
    ["room:abc", "room:ab", "later"],
  ])(
    "with %s in the first and %s in the later, leaves room:ab to the %s",
    async (ofFirst, ofLater, runner) => {
      function startWith(name: string, pattern: string): Promise<RoomNode> {
        const sockets = { "/socket": socket().channel(pattern, app(name)) };
        cluster().side++;
        return cluster().start(app(name), { sockets, secretKeyBase: secretsOf(name) });
      }
      await startWith("first", ofFirst);
      const later = await startWith("later", ofLater);
      await pass(4_000);

      await call(later, "begin", "room:ab");
      await pass(1_500);

      expect(runs).toEqual(allBy(runner));
      expect(later.log.join().includes("was in this store first")).toBe(runner === "first");
    },
  );

  it("does not take over when only one node of the primary stops", async () => {
    const stopping = await startApart("first");
    await cluster().start(app("first"), { secretKeyBase: secretsOf("first") });
    const later = await startApart("later");

    await settled(stopping.endpoint.stop());
    await pass(2_000);

    expect(await workOf(later)).toEqual(allBy("first"));
  });

  it("does not give way if the former primary returns after more than five minutes", async () => {
    const { first, later } = await startBoth();
    await settled(first.endpoint.stop());
    await passInLeaps(310_000);

    await startApart("first");
    await pass(15_000);

    expect(await workOf(later)).toEqual(allBy("later"));
  });

  it("runs the channels that the primary does not have", async () => {
    const sockets = { "/socket": socket().channel("other:*", app("first")) };
    await cluster().start(app("first"), { sockets, secretKeyBase: secretsOf("first") });

    expect(await workOf(await startApart("later"))).toEqual(allBy("later"));
  });
});

describe("one cluster", () => {
  it.each([{}, { secretKeyBase: secretsOf("first") }])(
    "goes on at once after a crash, with %j",
    async (options) => {
      (await cluster().start(app("crashed"), options)).kill();

      expect(await workOf(await cluster().start(app("first"), options))).toEqual(allBy("first"));
    },
  );

  it("includes a node with another key that was linked to it", async () => {
    const first = await startApart("first");
    const linked = await cluster().start(app("linked"), { secretKeyBase: secretsOf("linked") });
    first.kill();

    expect(await workOf(linked)).toEqual(allBy("linked"));
  });

  it("frees the store when all nodes stop at the same moment", async () => {
    const nodes = await cluster().startThree(app("first"));
    cluster().storeDelayMs = 1;
    await settled(Promise.all(nodes.map(({ endpoint }) => endpoint.stop())));

    expect(await workOf(await startApart("later"))).toEqual(allBy("later"));
  });

  it.each([
    [0, 8],
    [40_000, 2],
  ])("with an idle period of %i ms writes %i times in 80 s", async (idlePeriodMs, writes) => {
    cluster().idlePeriodMs = idlePeriodMs;
    const nodes = await cluster().startThree(app("first"));
    await pass(5_000);

    for (const node of nodes) node.writes = 0;
    await pass(80_000);
    expect(nodes.reduce((sum, node) => sum + node.writes, 0)).toBe(writes);
  });
});
