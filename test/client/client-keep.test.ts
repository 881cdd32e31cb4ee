import { describe, expect, it, vi } from "vitest";
import { Database } from "../../src/client/keep/database.js";
import { connect, indexedDb } from "../../src/client.js";
import { useWorld } from "../simulator/tunnels/use-world.js";
import type { AppOptions, Tab } from "../simulator/tunnels/world.js";
import { settled } from "../support/rooms/room-cluster.js";

const createWorld = useWorld();

/** Ada has stored item 1. Then she has sent 2 into a tunnel, and made 3 and -4 offline. Her tab is still open. */
async function workOffline(app?: AppOptions, more: object = {}, params?: object) {
  const world = createWorld();
  await world.startNode(app);
  const tab = world.openTab();
  const open = tab.open({ ...tab.kept, ...more }, "room:1", params);
  await world.pass(500);
  void open.add(1);
  await world.pass(1_500);

  world.goOffline("replies");
  void open.add(2);
  await world.waitLong();
  for (const id of [3, -4]) void open.add(id);
  await world.pass(100);

  async function reload(options: (tab: Tab) => object = ({ kept }) => kept, nextParams?: object) {
    for (const other of world.tabs) other.close();
    const next = world.openTab();
    const reopened = next.open(options(next), "room:1", nextParams);
    await world.pass(100);
    return { tab: next, ...reopened };
  }
  return { world, tab, ...open, reload };
}

const reasons = ({ refusals }: Tab) => refusals.map(({ id, reason, mayHaveRun }) => [id, reason, mayHaveRun]);
const allReportedAs = (reason: string) => [
  [2, reason, true],
  [3, reason, false],
  [-4, reason, false],
];

describe("a channel with keep", () => {
  it.each([0, 8, 40])(
    "opens offline after %i days, stores each change once, and reports a refusal",
    async (days) => {
      const { world, reload } = await workOffline();
      await world.restart({}, days * 86_400_000);

      const { tab, add, shown, board } = await reload();
      void add(5);
      expect([shown(), board.pendingCount]).toEqual([[1, 2, 3, -4, 5], 4]);

      const seen: unknown[] = [];
      board.onState(({ items }) => seen.push(items.filter((id) => id > 0).join()));
      await world.goOnline();
      expect(new Set(seen)).toEqual(new Set(["1,2,3,5"]));
      expect((await world.stored()).items).toEqual([1, 2, 3, 5]);
      expect(reasons(tab)).toEqual([[-4, "negative", false]]);

      world.goOffline();
      const again = await reload();
      expect([again.shown(), again.board.pendingCount, again.tab.refusals]).toEqual([[1, 2, 3, 5], 0, []]);
    },
  );

  it("leaves an open tab's changes to that tab, and takes them over when it closes", async () => {
    const { world, tab } = await workOffline();
    const second = world.openTab();
    const { shown } = second.open();
    await world.pass(100);
    expect(shown()).toEqual([1]);

    tab.close();
    await world.pass(100);
    expect(shown()).toEqual([1, 2, 3, -4]);
  });

  it("keeps its state through a renewToken() before the first greeting", async () => {
    const { world, reload } = await workOffline();
    const { tab, shown } = await reload();
    void tab.client.renewToken();
    await world.pass(100);
    expect(shown()).toEqual([1, 2, 3, -4]);

    await world.goOnline();
    expect((await world.stored()).items).toEqual([1, 2, 3]);
  });

  it("stays on through calls of renewToken() while it's offline", async () => {
    const { world, tab, add, shown, reload } = await workOffline();
    for (const id of [5, 6]) {
      void tab.client.renewToken();
      await world.pass(6_000);
      void add(id);
      await world.pass(100);
    }
    expect(shown()).toEqual([1, 2, 3, -4, 5, 6]);

    await reload();
    await world.goOnline();
    expect((await world.stored()).items).toEqual([1, 2, 3, 5, 6]);
  });

  it("keeps a push that comes right after an offline renewToken(), or right before leave()", async () => {
    const { world, tab, add, board, reload } = await workOffline();
    void tab.client.renewToken();
    void add(5);
    await world.pass(6_000);
    void add(6);
    board.leave();
    await world.pass(200);

    await reload();
    await world.goOnline();
    expect((await world.stored()).items).toEqual([1, 2, 3, 5, 6]);
  });

  it("sends the changes of a board that the page has left, and reports their refusals at the next visit", async () => {
    const { world, tab, board } = await workOffline();
    board.leave();
    await world.goOnline();
    expect([(await world.stored()).items, tab.refusals]).toEqual([[1, 2, 3], []]);

    tab.open();
    await world.pass(500);
    expect(reasons(tab)).toEqual([[-4, "negative", false]]);
  });

  it("tells a caller at disconnect() that its push is kept", async () => {
    const { world, tab, reload } = await workOffline();
    tab.client.disconnect();
    await world.pass(100);
    expect([tab.outcomes.get(3), tab.refusals]).toEqual(["kept for later", []]);

    await reload();
    await world.goOnline();
    expect((await world.stored()).items).toEqual([1, 2, 3]);
  });

  it("sends the actions that it has marked but never sent, even if the room forgets", async () => {
    const { world, tab, add, board } = await workOffline();
    for (let id = 5; id <= 200; id++) void add(id);
    world.goOffline(undefined, 0);
    for (let waitedMs = 0; waitedMs < 20_000 && board.status !== "joined"; waitedMs++) await world.pass(1);
    world.goOffline("replies");
    await world.waitLong();

    await world.changeRecord(({ queues: _, ...record }) => record);
    await world.goOnline();
    expect([(await world.stored()).items.length, tab.refusals.length]).toEqual([199, 100]);
  });

  it.each(["signal", "latest"])("forgets a push that was withdrawn by %s", async (way) => {
    const { world, add, reload } = await workOffline();
    const controller = new AbortController();
    void add(5, { signal: controller.signal, latest: true });
    await world.pass(100);

    if (way === "signal") controller.abort();
    void add(6, { latest: way === "latest" });
    await world.pass(200);
    expect((await reload()).shown()).toEqual([1, 2, 3, -4, 6]);
  });

  it("keeps neither a push with its own timeout nor one for a regular handler", async () => {
    const { world, add, board, reload } = await workOffline();
    void add(5, { timeoutMs: 600_000 });
    board.push("handle", { id: 6 }).catch(() => {});
    await world.pass(100);

    expect((await reload()).board.pendingCount).toBe(3);
  });
});

describe.each(["cookie", "token"])("an outage that interrupts renewToken(), with a %s", (credential) => {
  /** Ada has pushed 2 before the outage was noticed, so only the server can tell for whom. She has made 3 in the kept state. */
  async function interruptSignIn() {
    const world = createWorld();
    world.usesTokens = credential === "token";
    await world.startNode();
    const tab = world.openTab();
    const { add } = tab.open();
    await world.pass(1_500);

    const controller = new AbortController();
    world.goOffline("everything");
    void tab.client.renewToken();
    void add(2, { signal: controller.signal });
    await world.pass(40_000);
    void add(3);
    await world.pass(100);
    return { world, tab, add, controller };
  }

  it("tells the page that nothing is stored, and sends the actions later", async () => {
    const { world, tab } = await interruptSignIn();
    expect(await world.profile.dump("actions")).toBe("[]");
    expect(tab.errors).toEqual([expect.stringContaining("renewToken()")]);

    await world.goOnline();
    expect([(await world.stored()).items, tab.refusals]).toEqual([[2, 3], []]);
  });

  it("isn't reported if the server has refused instead", async () => {
    const world = createWorld();
    world.usesTokens = credential === "token";
    await world.startNode();
    const tab = world.openTab();
    const { add } = tab.open();
    await world.pass(1_500);

    world.cookie = undefined;
    void tab.client.renewToken();
    await world.pass(2_000);
    void add(2);
    await world.pass(1_000);
    expect([tab.client.error?.isRefused, tab.errors]).toEqual([true, []]);
  });

  it("stores the later actions once the first is withdrawn", async () => {
    const { world, tab, add, controller } = await interruptSignIn();
    controller.abort();
    void add(4);
    await world.pass(100);

    tab.close();
    world.openTab().open();
    await world.goOnline();
    expect((await world.stored()).items).toEqual([3, 4]);
  });

  it.each([true, false])(
    "runs no change to the kept state in another organization (identity: %s)",
    async (hasIdentity) => {
      const { world, tab } = await interruptSignIn();
      await world.restart({ hasIdentity });
      world.cookie = "ada globex";
      await world.goOnline();

      expect((await world.stored()).items).not.toContain(3);
      expect(reasons(tab)).toContainEqual([3, "claims changed", false]);
    },
  );
});

describe("two tabs", () => {
  /** Two offline tabs have taken over the items of a closed one. */
  async function takeOver(ids: readonly number[], app?: AppOptions) {
    const world = createWorld();
    await world.startNode(app);
    const closed = world.openTab();
    const { add } = closed.open();
    await world.pass(1_500);

    world.goOffline();
    for (const id of ids) void add(id);
    await world.pass(100);
    closed.close();

    const [first, second] = [world.openTab(), world.openTab()];
    const { board } = first.open();
    second.open();
    await world.pass(100);

    first.network.drop(0);
    for (let waitedMs = 0; waitedMs < 20_000 && board.status !== "joined"; waitedMs++) await world.pass(1);
    return { world, first, second };
  }

  it("run nothing twice that one was about to send and the other has sent, even if the room forgets it", async () => {
    const ids = Array.from({ length: 30 }, (_, index) => index + 1);
    const { world, first, second } = await takeOver(ids, {
      limits: { messagesPerS: 10, messagesBurstMax: 10 },
    });
    await world.pass(300);
    first.network.drop(Number.POSITIVE_INFINITY);
    second.network.drop(0);
    await world.pass(20_000);

    await world.waitLong();
    await world.changeRecord(({ queues: _, ...record }) => record);
    await world.goOnline();
    expect([(await world.stored()).items, first.refusals, second.refusals]).toEqual([ids, [], []]);
  });

  it("say that an action may have run if the other has sent it", async () => {
    const { world, first, second } = await takeOver([1]);
    first.network.silence("replies", Number.POSITIVE_INFINITY);
    await world.pass(1_000);
    first.close();

    await world.restart({ version: 2 });
    await world.goOnline();
    expect([(await world.stored()).items, reasons(second)]).toEqual([[1], [[1, "outdated page", true]]]);
  });

  it("say so after the database was deleted too", async () => {
    const { world, first, second } = await takeOver([1]);
    first.network.silence("replies", Number.POSITIVE_INFINITY);
    await world.pass(1_000);
    world.profile.clear();
    await world.pass(1_000);
    first.close();

    await world.restart({ version: 2 });
    await world.goOnline();
    expect(reasons(second)).toEqual([[1, "outdated page", true]]);
  });

  it("say so of their own actions too, if they have no Web Locks", async () => {
    const world = createWorld();
    world.profile.hasLocks = false;
    await world.startNode();
    const tab = world.openTab();
    const { add } = tab.open();
    await world.pass(1_500);

    tab.network.drop(Number.POSITIVE_INFINITY);
    void add(1);
    await world.pass(100);
    world.openTab().open();
    await world.pass(2_000);

    world.refusesJoins = true;
    await world.goOnline();
    expect([(await world.stored()).items, reasons(tab)]).toEqual([[1], [[1, "not invited", true]]]);
  });

  it("don't show a change twice whose reply one has lost, and whose state the other has kept", async () => {
    const { world, first, second } = await takeOver([]);
    const { add } = first.open();
    await world.goOnline();
    first.network.silence("replies", Number.POSITIVE_INFINITY);
    void add(1);
    await world.pass(1_500);

    world.goOffline();
    for (const tab of [first, second]) tab.close();
    const { shown } = world.openTab().open();
    await world.pass(200);
    expect(shown()).toEqual([1]);
  });

  it("store no state again after a sign-out in one of them", async () => {
    const { world, first, second } = await takeOver([1]);
    await world.goOnline();
    world.cookie = undefined;
    first.user = second.user = null;
    void first.client.renewToken();
    await world.pass(1_000);

    void world.cluster.live[0]?.endpoint.room("room:1").call("add", { id: 2 });
    await world.pass(2_000);
    expect(await world.profile.dump("states")).toBe("[]");
  });
});

describe("kept data", () => {
  it.each([
    ["another user", "bob acme"],
    ["a guest", undefined],
  ])("is neither shown to nor sent by %s, and waits for its own", async (_, cookie) => {
    const { world, reload } = await workOffline();
    world.cookie = cookie;
    const other = await reload();
    expect([other.shown(), other.board.pendingCount]).toEqual([undefined, 0]);

    await world.goOnline();
    expect([(await world.stored()).items, other.tab.refusals]).toEqual([[1, 2], []]);

    world.cookie = "ada acme";
    await reload();
    await world.pass(1_000);
    expect((await world.stored()).by).toEqual({ 1: "ada acme", 2: "ada acme", 3: "ada acme" });
  });

  it("is not sent with another user's cookie, if the page still expects its own", async () => {
    const { world, reload } = await workOffline();
    const { shown } = await reload();
    world.cookie = "bob acme";
    await world.goOnline();

    expect([(await world.stored()).items, shown()]).toEqual([[1, 2], undefined]);
    expect(await world.profile.dump("states")).toBe("[]");
  });

  it.each([null, "bob"])(
    "loses its states when the page's user becomes %s, and keeps its actions",
    async (user) => {
      const { world, tab, shown, board } = await workOffline();
      tab.user = user;
      world.cookie = user === null ? undefined : "bob acme";
      void tab.client.renewToken();
      await world.pass(1_000);
      expect([shown(), board.pendingCount, await world.profile.dump("states")]).toEqual([undefined, 0, "[]"]);

      await world.goOnline();
      expect([(await world.stored()).items, tab.refusals]).toEqual([[1, 2], []]);

      tab.user = "ada";
      world.cookie = "ada acme";
      void tab.client.renewToken();
      await world.pass(3_000);
      expect(shown()).toEqual([1, 2, 3]);
      expect(reasons(tab)).toEqual([[-4, "negative", false]]);
    },
  );

  it("is reported if its user returns with another identity, like what the page has changed in it", async () => {
    const { world, reload } = await workOffline();
    world.cookie = "ada globex";
    const { tab, add } = await reload();
    void add(5);
    await world.goOnline();

    expect(reasons(tab).toSorted()).toEqual(
      [...allReportedAs("claims changed"), [5, "claims changed", false]].toSorted(),
    );
    expect((await world.stored()).items).toEqual([1, 2]);
  });

  it("is reported, and not shown, with other params", async () => {
    const { world, reload } = await workOffline({}, {}, { org: "secret-1" });
    expect(await world.profile.dump("actions")).not.toContain("secret-1");
    const { tab, shown } = await reload(undefined, { org: "secret-2" });

    expect([shown(), reasons(tab)]).toEqual([undefined, allReportedAs("params changed")]);
  });

  it("is reported and erased after a refused join", async () => {
    const { world, reload } = await workOffline();
    world.refusesJoins = true;
    const { tab, shown } = await reload();
    await world.goOnline();

    expect([shown(), reasons(tab)]).toEqual([undefined, allReportedAs("not invited")]);
    expect([await world.profile.dump("states"), await world.profile.dump("actions")]).toEqual(["[]", "[]"]);
  });

  it.each(["has ended", "is lost"])("is reported if its room %s", async (fate) => {
    const { world, reload } = await workOffline();
    if (fate === "is lost") await world.cluster.loseRoom("room:1");
    const node = await world.restart();
    if (fate === "has ended") await settled(node.endpoint.room("room:1").call("finish"));

    const { tab, shown } = await reload();
    await world.goOnline();
    expect([shown(), reasons(tab)]).toEqual([[], allReportedAs("room ended")]);
  });

  it("is reported to an outdated page, and again after its reload", async () => {
    const { world, tab, board, reload } = await workOffline({}, { version: 1 });
    await world.restart({ version: 2 });
    await world.goOnline();
    expect([board.error?.reason, reasons(tab)]).toEqual(["outdated page", allReportedAs("outdated page")]);

    const next = await reload(({ kept }) => ({ ...kept, version: 2 }));
    await world.pass(500);
    expect([next.shown(), reasons(next.tab)]).toEqual([[1, 2], allReportedAs("outdated page")]);
  });

  it.each([
    [undefined, [1, 2], allReportedAs("outdated page")],
    [1, [1, 2, 3], [[-4, "negative", false]]],
  ])(
    "isn't shown to a newer page, which sends it if oldestPageVersion is 1: %s",
    async (oldestPageVersion, items, told) => {
      const { world, reload } = await workOffline();
      await world.restart({ version: 2, ...(oldestPageVersion && { oldestPageVersion }) });
      const { tab, shown } = await reload(({ kept }) => ({ ...kept, version: 2 }));
      expect(shown()).toBeUndefined();

      await world.goOnline();
      expect([shown(), reasons(tab)]).toEqual([items, told]);
    },
  );

  it("tells the page when a refusal clears it, and keeps what the same user changes afterwards", async () => {
    const { world, reload } = await workOffline();
    const { tab, board, add, shown } = await reload();
    const seen: unknown[] = [];
    board.onStatus(() => seen.push(shown()));
    world.cookie = undefined;
    await world.goOnline();
    expect(seen).toEqual([undefined]);

    void add(5);
    world.cookie = "ada acme";
    void tab.client.renewToken();
    await world.pass(2_000);
    expect([shown(), tab.outcomes.get(5)]).toEqual([[1, 2, 3, 5], "ok"]);
  });

  it("is stored again after the database was deleted under its page", async () => {
    const { world, add, reload } = await workOffline();
    world.profile.clear();
    await world.pass(1_000);
    void add(5);
    await world.pass(100);

    await reload();
    await world.goOnline();
    expect((await world.stored()).items).toEqual([1, 2, 3, 5]);
  });

  it.each([0, 1, 2, 3, 4])(
    "loses nothing if the database is deleted at transaction %i of a backlog",
    async (number) => {
      const { world, add, reload } = await workOffline();
      const ids = Array.from({ length: 150 }, (_, index) => index + 5);
      for (const id of ids) void add(id);
      await world.pass(100);
      await reload();

      const { transact } = Database.prototype;
      let count = 0;
      vi.spyOn(Database.prototype, "transact").mockImplementation(function (this: Database, work) {
        if (count++ === number) world.profile.clear();
        return transact.call(this, work);
      });
      await world.goOnline();
      expect((await world.stored()).items).toEqual([1, 2, 3, ...ids]);
    },
  );

  it("says that an action may have run whose mark a full disk has refused at first", async () => {
    const { world, board, reload } = await workOffline();
    world.profile.storage = "full";
    world.goOffline(undefined, 0);
    for (let waitedMs = 0; waitedMs < 20_000 && board.status !== "joined"; waitedMs++) await world.pass(1);
    world.goOffline("replies");
    await world.pass(1_000);
    world.profile.storage = "works";
    await world.pass(6_000);

    await world.restart({ version: 2 });
    const { tab } = await reload();
    await world.goOnline();
    expect((await world.stored()).items).toEqual([1, 2, 3]);
    expect(reasons(tab)).toContainEqual([3, "outdated page", true]);
  });

  it("doesn't hold back a push that follows an online switch of the organization", async () => {
    const { world, tab, add, shown } = await workOffline();
    await world.goOnline();
    world.cookie = "ada globex";
    await tab.client.renewToken();
    void add(5);
    expect(shown()).toBeUndefined();

    await world.pass(2_000);
    expect([(await world.stored()).by[5], tab.errors]).toEqual(["ada globex", []]);
  });

  it("is neither shown nor changed after an offline switch of the params", async () => {
    let org = "a";
    const { world, tab, add, shown, reload } = await workOffline({}, {}, () => ({ org }));
    org = "b";
    void tab.client.renewToken();
    void add(5);
    await world.pass(6_000);
    expect(shown()).toBeUndefined();

    await reload(undefined, { org: "a" });
    await world.goOnline();
    expect((await world.stored()).items).toEqual([1, 2, 3]);
  });

  it("is left alone by an open tab with other params", async () => {
    const { world, tab } = await workOffline({}, {}, { org: 1 });
    const other = world.openTab();
    other.open(other.kept, "room:1", { org: 2 });
    await world.pass(100);
    tab.close();
    await world.pass(100);

    const next = world.openTab();
    next.open(next.kept, "room:1", { org: 1 });
    await world.goOnline();
    expect([(await world.stored()).items, other.refusals]).toEqual([[1, 2, 3], []]);
  });

  it("of a closed board waits while its user is in another organization", async () => {
    const { world, tab, reload } = await workOffline();
    tab.close();
    world.cookie = "ada globex";
    const other = world.openTab();
    other.open(other.kept, "room:2");
    await world.goOnline();

    world.cookie = "ada acme";
    await reload();
    await world.pass(1_000);
    expect((await world.stored()).items).toEqual([1, 2, 3]);
  });

  it("loses its states when another user's page opens offline", async () => {
    const { world, reload } = await workOffline();
    world.cookie = "bob acme";
    await reload();

    expect(await world.profile.dump("states")).toBe("[]");
  });

  it("is hidden when another tab has changed the user", async () => {
    const page = new EventTarget();
    vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
    const { world, tab, shown } = await workOffline();

    tab.user = null;
    page.dispatchEvent(new Event("storage"));
    await world.pass(1);
    expect(shown()).toBeUndefined();
  });

  it("has no states after eraseStates()", async () => {
    const { world, tab } = await workOffline();
    const erased = tab.keep.eraseStates();
    await world.pass(10);
    await erased;

    expect(await world.profile.dump("states")).toBe("[]");
  });
});

describe("a page that can't keep anything", () => {
  it.each([
    ["IndexedDB is missing", "missing", true, true, "no IndexedDB"],
    ["IndexedDB is full", "full", true, true, "IndexedDB has aborted"],
    ["the socket has no identity option", "works", false, true, "`identity`"],
    ["the client has no user option", "works", true, false, "the client's `user`"],
  ] as const)(
    "is told once that %s, and works as without keep",
    async (_, storage, hasIdentity, statesUser, error) => {
      const world = createWorld();
      world.profile.storage = storage;
      await world.startNode({ hasIdentity });
      const tab = world.openTab(statesUser);
      const { add, shown } = tab.open();
      await world.pass(1_500);

      world.goOffline("replies");
      void add(1);
      await world.waitLong();
      for (const id of [-2, 3]) void add(id);
      await world.pass(1_000);
      expect([await world.profile.dump("states"), await world.profile.dump("actions")]).toEqual(["[]", "[]"]);

      await world.goOnline();
      expect([shown(), (await world.stored()).items]).toEqual([
        [1, 3],
        [1, 3],
      ]);
      expect([tab.errors, reasons(tab)]).toEqual([
        [expect.stringContaining(error)],
        [[-2, "negative", false]],
      ]);
    },
  );

  it("keeps its actions once the disk has space again", async () => {
    const { world, add, reload } = await workOffline();
    world.profile.storage = "full";
    void add(5);
    await world.pass(1_000);
    world.profile.storage = "works";
    await world.pass(6_000);

    expect((await reload()).shown()).toEqual([1, 2, 3, -4, 5]);
  });

  it.each([
    [{ token: () => "t" }, { onRefused() {} }, "the client's `user`"],
    [{}, {}, "`onRefused`"],
    [{}, { onRefused() {}, timeoutMs: 1_000 }, "`timeoutMs`"],
    [{}, { onRefused() {}, version: 0 }, "version must be"],
  ])("is refused at once for the options %o and %o", (ofClient, ofChannel, message) => {
    expect(() => connect("/socket", ofClient).channel("room:1", { keep: indexedDb(), ...ofChannel })).toThrow(
      message,
    );
  });
});
