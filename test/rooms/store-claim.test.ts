/** A store remembers its cluster, and any other node is refused. */

import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { channel, type EndpointOptions, socket } from "../../src/index.js";
import { Ids } from "../../src/rooms/room-context.js";
import { releaseClaim } from "../../src/rooms/storage/store-claim.js";
import { systemRandom } from "../../src/system/random.js";
import { jsonVerifier } from "../support/auth/json-tokens.js";
import { delay, pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();
const [OLD = "", NEW = "", OTHER = ""] = ["old", "new", "other"].map(
  (name) => `the ${name} secret of a cluster`,
);

beforeEach(() => {
  cluster().storeName = "shared";
});
afterEach(() => void vi.unstubAllEnvs());

const board = channel()
  .state(() => ({ cards: 0 }))
  .join()
  .action("add", ({ state }) => ++state.cards);

type Secrets = readonly [own?: string | undefined, accepted?: string | undefined];
type Options = Partial<EndpointOptions>;

/** A node without a link to the earlier ones. */
function start([own = "", accepted = ""]: Secrets, options: Options = {}): Promise<RoomNode> {
  vi.stubEnv("SIMURGH_SECRET", own);
  vi.stubEnv("SIMURGH_ACCEPTED_SECRETS", accepted);
  cluster().side++;
  return cluster().start(board, options);
}

const stop = (node: RoomNode) => settled(node.endpoint.stop());

/** Runs a node for a moment. */
async function canStart(secrets: Secrets, options?: Options): Promise<boolean> {
  try {
    await stop(await start(secrets, options));
    return true;
  } catch (error) {
    expect(String(error)).toMatch(/store_unusable.*another secret.*--prefix.*hand it over/);
    expect(cluster().nodes.at(-1)?.writes).toBe(0);
    return false;
  }
}

const release = async () => releaseClaim(await cluster().open(), new Ids(systemRandom));

const withHistory = socket().channel("chat:*", channel<{ said: object }>().history("said").join());
const kinds: Record<string, () => Options> = {
  rooms: () => ({}),
  "only tokens": () => ({ sockets: { "/socket": socket({ auth: { verifier: jsonVerifier } }) } }),
  "only history": () => ({
    sockets: { "/socket": withHistory },
    store: { name: "shared", rooms: (host) => cluster().store.rooms(host), history: async () => undefined },
  }),
};

it.each(Object.entries({ ...kinds, "neither of them": () => ({ sockets: { "/socket": socket() } }) }))(
  "refuses a node with %s that is slow to load the store's package",
  async (_kind, options) => {
    await stop(await start([OLD]));

    const { store } = cluster();
    cluster().store = { ...store, rooms: (host) => delay(2_500).then(() => store.rooms(host)) };
    expect(await canStart([OTHER], options())).toBe(false);
  },
);

describe.each(Object.entries(kinds))("a cluster with %s", (_kind, options) => {
  it.each(["runs", "has stopped", "has crashed"])("keeps other nodes out while it %s", async (state) => {
    const node = await start([OLD], options());
    if (state === "has stopped") await stop(node);
    if (state === "has crashed") node.kill();
    await pass(40_000);

    for (const ofOther of Object.values(kinds)) {
      expect(await canStart([], ofOther())).toBe(false);
      expect(await canStart([OTHER], ofOther())).toBe(false);
      expect(await canStart([OLD], ofOther())).toBe(true);
    }
  });

  it("changes its secret with the old one accepted, and can roll back until it drops that", async () => {
    const steps: Secrets[] = [[OLD], [NEW], [NEW, OLD], [OLD], [NEW, OLD], [NEW], [OLD]];
    const results = [];
    for (const secrets of steps) results.push(await canStart(secrets, options()));

    expect(results).toEqual([true, false, true, true, true, true, false]);
  });

  it("keeps its new secret if an old node restarts during the change", async () => {
    for (const secrets of [[OLD], [NEW, OLD], [OLD]] as const) await canStart(secrets, options());
    expect(await canStart([NEW], options())).toBe(true);
  });

  it("claims nothing without a lasting secret", async () => {
    await stop(await start([], options()));
    expect([await canStart([OTHER]), await canStart([], options())]).toEqual([true, false]);
  });
});

it("a secret in the code counts, also beside a new one", async () => {
  const inCode = { secretKeyBase: OLD };

  expect(await canStart([], inCode)).toBe(true);
  expect(await canStart([], { secretKeyBase: OTHER })).toBe(false);
  expect([await canStart([NEW], inCode), await canStart([], inCode)]).toEqual([true, true]);
});

it("only the primary claims, and a node that was there before then serves no rooms", async () => {
  const laptop = await start([]);
  vi.stubEnv("SIMURGH_FLEET_FOLDER", "/another/machine");
  const otherLaptop = await start([]);
  vi.stubEnv("SIMURGH_FLEET_FOLDER", "");
  const production = await start([OLD]);
  const add = (node: RoomNode) =>
    settled(node.endpoint.room("room:1").call("add")).then(({ status }) => status, String);
  expect(await add(otherLaptop)).toBe("ok");

  otherLaptop.freeze();
  const thaw = laptop.freeze();
  await pass(35_000);
  thaw();
  await pass(11_000);

  expect([await add(production), await add(laptop)]).toEqual(["ok", expect.not.stringMatching(/^ok$/)]);
  expect(laptop.core.ready).toBe(false);
  expect(laptop.log.join()).toMatch(/no longer serves rooms.*another secret/);

  await release();
  await pass(12_000);
  expect(laptop.core.ready).toBe(true);
});

it("a release holds while the former cluster runs, and the next one claims the store", async () => {
  const former = await start([OLD]);
  expect([await release(), await release()]).toEqual([[expect.any(String)], []]);
  await pass(25_000);

  await start([NEW]);
  await stop(former);
  await pass(2_000);
  expect([await canStart([OLD]), await canStart([NEW])]).toEqual([false, true]);
});

it("nodes without a secret keep serving while a deploy links them to the first with one", async () => {
  const old = await start([]);
  vi.stubEnv("SIMURGH_SECRET", NEW);
  await cluster().start(board);
  await pass(25_000);

  expect([old.core.ready, await canStart([])]).toEqual([true, false]);
});
