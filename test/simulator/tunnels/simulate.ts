import { systemClock } from "../../../src/system/clock.js";
import { Prng } from "../../support/prng.js";
import type { Refusal, Tab, World } from "./world.js";

const STEPS = 60;
const WEEK_MS = 7 * 86_400_000;

interface Page {
  readonly tab: Tab;
  readonly boards: readonly ReturnType<Tab["open"]>[];
}

interface Change {
  readonly id: number;
  readonly tab: Tab;
  readonly board: number;
  /** Whether the page had a state, and then the time to write the change. Otherwise, the browser has asked before it closed the tab. */
  isSaved: boolean;
}

const TOPICS = ["room:1", "room:2"] as const;

/** One user edits two boards in up to two tabs, which close and reload, while the network, the nodes and the store fail. */
export async function simulateTunnels(world: World, seed: number) {
  const prng = new Prng(seed, "steps");
  const { cluster, profile } = world;
  const trace: string[] = [];
  const violations: string[] = [];
  const changes: Change[] = [];
  const everyTab: Tab[] = [];
  const startMs = systemClock.now();
  let pages: Page[] = [];

  profile.hasLocks = prng.chance(0.8);
  const forgets = prng.chance(0.25);
  await world.startNode();
  await world.startNode();

  function openPage(topics: readonly `room:${string}`[] = TOPICS): void {
    const tab = world.openTab();
    everyTab.push(tab);
    pages.push({ tab, boards: topics.map((topic) => tab.open(tab.kept, topic)) });
  }

  function closePage(page: Page | undefined): void {
    page?.tab.close();
    pages = pages.filter((other) => other !== page);
  }

  async function change(count: number): Promise<void> {
    const page = prng.pick(pages);
    const board = prng.between(0, (page?.boards.length ?? 1) - 1);
    const open = page?.boards[board];
    if (page === undefined || open?.shown() === undefined) return;

    const made: Change[] = [];
    for (let index = 0; index < count; index++) {
      const id = (changes.length + 1) * (prng.chance(0.1) ? -1 : 1);
      const one = { id, tab: page.tab, board, isSaved: false };
      changes.push(one);
      made.push(one);
      void open.add(id, {}, prng.chance(0.3) ? "text" : undefined);
      if (open.shown()?.includes(id) !== true) violations.push(`change ${id} is not shown`);
    }

    if (prng.chance(0.2)) return;
    await world.pass(20);
    for (const one of made) one.isSaved = true;
  }

  async function replaceNode(kills: boolean): Promise<void> {
    const node = prng.pick(cluster.live);
    if (kills) node?.kill();
    else if (node) await world.stopNode(node);

    for (const { network } of world.tabs) network.dropDeadNodes();
    await world.startNode();
  }

  async function failStore(): Promise<void> {
    const nodes = cluster.live;
    for (const node of nodes) node.storeAccess = "fails";
    await change(3);
    await world.leap(prng.between(1_000, 90_000));
    for (const node of nodes) node.storeAccess = "ok";
  }

  async function tunnel(): Promise<void> {
    world.goOffline(prng.pick(["replies", "everything", undefined] as const), prng.between(1, 400) * 1_000);
    await change(prng.between(1, 4));
  }

  async function holiday(): Promise<void> {
    await tunnel();
    await world.waitLong();
    await world.restart({}, WEEK_MS);
    await world.startNode();
  }

  async function forget(): Promise<void> {
    await holiday();
    await world.changeRecord(({ queues: _, ...record }) => record);
    await world.startNode();
  }

  const steps: Record<string, readonly [weight: number, run: () => unknown]> = {
    change: [20, () => change(prng.between(1, 3))],
    "many changes": [1, () => change(prng.between(100, 300))],
    tunnel: [5, tunnel],
    "back online": [4, () => world.goOffline(undefined, 0)],
    "wait long": [2, () => world.leap(prng.between(60, 250) * 1_000)],
    "open a tab": [4, () => pages.length < 2 && openPage(prng.chance(0.3) ? ["room:1"] : TOPICS)],
    "close a tab": [2, () => closePage(prng.pick(pages))],
    reload: [5, () => [closePage(prng.pick(pages)), openPage()]],
    "kill a node": [1, () => replaceNode(true)],
    deploy: [1, () => replaceNode(false)],
    "store outage": [1, failStore],
    renew: [2, () => void prng.pick(pages)?.tab.client.renewToken()],
    "a room loses its receipts": [forgets ? 1 : 0, forget],
    "a week passes": [0.5, holiday],
  };
  const weighted = Object.entries(steps).flatMap(([name, [weight, run]]) =>
    Array.from({ length: 2 * weight }, () => ({ name, run })),
  );

  openPage();
  await world.pass(1_500);

  for (let step = 1; step <= STEPS; step++) {
    const { name, run } = prng.pick(weighted) ?? { name: "nothing", run() {} };
    trace.push(`${systemClock.now() - startMs} ms: ${name}, from change ${changes.length + 1} on`);
    await run();
    // Without a pause, the next step can close a tab that is still writing.
    if (prng.chance(0.8)) await world.pass(prng.chance(0.3) ? prng.between(100, 3_000) : prng.between(0, 60));
  }

  // A page that opens only the first board must send the changes of the second too.
  if (prng.chance(0.5)) for (const page of pages) closePage(page);
  openPage(["room:1"]);
  await world.goOnline();
  await world.leap(30_000);
  await world.pass(5_000);

  const stored = [(await world.stored("room:1")).items ?? [], (await world.stored("room:2")).items ?? []];
  openPage();
  await world.pass(3_000);

  const refusals = everyTab.flatMap((tab) => tab.refusals);
  violations.push(
    ...judge(changes, stored, refusals, profile.hasLocks, forgets),
    ...everyTab.flatMap(({ errors }) => errors),
  );

  for (const { boards } of pages) {
    for (const [index, { board, shown }] of boards.entries()) {
      if (board.pendingCount > 0) violations.push(`${board.topic} has ${board.pendingCount} pending pushes`);
      if (String(shown()) !== String(stored[index]))
        violations.push(`${board.topic} shows another state than is stored`);
    }
  }
  if ((await profile.dump("actions")) !== "[]") violations.push("IndexedDB still has actions");
  if (profile.locks > 0) violations.push("a tab still holds a lock");

  return { violations: violations.slice(0, 10), trace };
}

/** Only lost receipts excuse an unknown outcome. */
function judge(
  changes: readonly Change[],
  stored: readonly number[][],
  refusals: readonly Refusal[],
  hasLocks: boolean,
  forgets: boolean,
): string[] {
  const violations: string[] = [];
  const lastPlaces = TOPICS.map(() => new Map<Tab, number>());

  for (const { id, tab, board, isSaved } of changes) {
    const items = stored[board] ?? [];
    const place = items.indexOf(id);
    const told = refusals.filter((refusal) => refusal.id === id);
    const mustBeKnown = isSaved || !tab.isClosed;
    const outcome = tab.outcomes.get(id);

    if (place !== items.lastIndexOf(id)) violations.push(`change ${id} is stored twice`);
    if (place >= 0 && place < (lastPlaces[board]?.get(tab) ?? 0))
      violations.push(`change ${id} is out of order`);
    if (place >= 0) lastPlaces[board]?.set(tab, place);

    const isUnknown = told.some(({ reason, mayHaveRun }) => reason === "outcome unknown" && mayHaveRun);
    if (forgets && (isUnknown || outcome === "outcome unknown")) continue;

    if (id > 0 && place < 0 && mustBeKnown) violations.push(`change ${id} is lost`);
    if (id < 0 && told.length === 0 && mustBeKnown) violations.push(`the refusal of ${id} is not reported`);
    if (hasLocks && told.length > 2) violations.push(`the refusal of ${id} is reported ${told.length} times`);
    for (const { reason } of told)
      if (reason !== "negative") violations.push(`change ${id} is reported with ${reason}`);

    const expected = id < 0 ? "negative" : "ok";
    if (outcome !== expected && !(outcome === undefined && tab.isClosed))
      violations.push(`push ${id} ends with ${outcome}`);
  }
  return violations;
}
