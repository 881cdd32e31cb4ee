import { vi } from "vitest";
import { channel } from "../../../src/index.js";
import { systemClock } from "../../../src/system/clock.js";
import { systemRandom } from "../../../src/system/random.js";
import { documentProvider } from "../../../src/yjs-client.js";
import { Prng } from "../../support/prng.js";
import type { RoomCluster } from "../../support/rooms/room-cluster.js";
import { createApp, type View } from "./app.js";
import { mountBinding } from "./component.js";
import { editorsIn } from "./editors.js";
import { checkEditors, checkPushes, checkValues, type ServerData } from "./final-checks.js";
import { userOf } from "./model.js";
import { Network } from "./network.js";
import { LOCKED_CHATS, Page, type Proof } from "./page.js";
import { pass, settled } from "./time.js";

const STEPS = 120;
const TOPICS = ["room:1", "room:2", "chat:1", "chat:2", "plain:1", "plain:2", ...LOCKED_CHATS];

const PROOFS: readonly Proof[] = ["an opaque token", "a JSON Web Token", "a cookie"];

type Action = (page: Page, prng: Prng, id: number) => void;

function push(page: Page, prng: Prng, id: number): void {
  const component = prng.pick(page.components);
  if (component) page.push(component, id);
}

function unmount(page: Page): void {
  const component = page.pushes.at(-1)?.component;
  if (component) page.unmount(component);
}

function drop(page: Page, prng: Prng): void {
  page.loseConnection();
  page.network.drop(prng.between(0, 2_000));
}

/** As when a form saves a profile and opens the next view. */
function saveAndNavigate(page: Page, prng: Prng, id: number): void {
  push(page, prng, id);
  void page.renew();
  page.mount(page.pushes.at(-1)?.component.topic ?? "room:1");
}

function otherAccount({ name, account }: Page, prng: Prng) {
  if (prng.chance(0.5)) return { role: account.role === "admin" ? "guest" : "admin" };
  return { user: name + prng.between(1, 3) };
}

function openChatAndRenew(page: Page, prng: Prng, id: number): void {
  page.sendAndOpenChat(prng.pick(LOCKED_CHATS) ?? "", id);
  void page.renew();
}

/** Only a token that is fetched after the change can tell of it. */
function switchByClaim(page: Page, prng: Prng, id: number): void {
  if (page.proof === "a cookie" || !page.isCalm) return;

  if (prng.chance(0.5)) drop(page, prng);
  page.desk.invoice(id);
  page.desk.switchBy("a claim");
}

/** A cookie's user can change at any time, because the page says whom it expects. It hears of the change later. */
function changeInAnotherTab(page: Page, prng: Prng): void {
  const changes = otherAccount(page, prng);
  const { authors } = page.model;
  if (page.proof === "a cookie" && changes.user === undefined && !page.isCalm) return;

  page.change(changes);
  if (page.proof === "a cookie" && changes.user !== undefined) page.model.authors = authors;
}

/** With their weights. */
const actions: Record<string, readonly [number, Action]> = {
  push: [40, push],
  mount: [
    10,
    (page, prng) =>
      page.mount(prng.pick([prng.pick(TOPICS), page.pushes.at(-1)?.component.topic]) ?? "room:1"),
  ],
  unmount: [10, unmount],
  "send and open a chat": [10, (page, prng, id) => page.sendAndOpenChat(prng.pick(LOCKED_CHATS) ?? "", id)],
  invoice: [10, (page, _prng, id) => page.desk.invoice(id)],
  "switch by rejoin": [3, (page) => page.desk.switchBy("rejoin")],
  "switch by renewToken": [2, (page) => page.desk.switchBy("renewToken")],
  "switch by a claim": [3, switchByClaim],
  "open a chat and renew": [3, openChatAndRenew],
  cursor: [4, (page, _prng, id) => page.moveCursor(id)],
  type: [4, (page, _prng, id) => page.editors.type(id)],
  drop: [4, drop],
  "wake up": [2, (page) => page.wakeUp()],
  "new address": [6, (page) => page.ipaddr++],
  renew: [5, (page) => page.renew()],
  "save and navigate": [4, saveAndNavigate],
  "sign in": [2, (page, prng) => page.signIn(otherAccount(page, prng))],
  "sign out": [1, (page) => page.signIn({ isSignedIn: false })],
  permissions: [1, (page) => page.signIn({ isStaff: !page.account.isStaff })],
  "change in another tab": [2, changeInAnotherTab],
};

/** Each run leaves out half of the rare actions. With all of them, one would often excuse what another has lost. */
function chooseActions(prng: Prng) {
  return Object.entries(actions)
    .filter(([, [weight]]) => weight >= 10 || prng.chance(0.5))
    .flatMap(([name, [weight, run]]) => Array.from({ length: weight }, () => ({ name, run })));
}

/** Runs two pages against two real nodes. Needs the fake time of `useRoomCluster`, and replaces `fetch` and the sources of randomness. */
export async function simulatePages(cluster: RoomCluster, seed: number) {
  const prng = new Prng(seed, "steps");
  const noise = new Prng(seed, "noise");
  vi.spyOn(Math, "random").mockImplementation(() => noise.fraction());
  vi.spyOn(systemRandom, "bytes").mockImplementation((length) => noise.bytes(length));

  const { sockets, runs, misplaced } = createApp();
  const sentAs = new Map<number, Set<string>>();

  async function startNode(): Promise<void> {
    const options = { sockets, secretKeyBase: "k".repeat(64), history: { ttlMs: 600_000 } };
    const { core } = await cluster.start(channel().join(), options);

    for (const { sessionListeners } of core.mounts)
      sessionListeners.add((session) =>
        session.attach({
          onFrameIn({ assigns }, frame) {
            for (const id of editorsIn(String(frame)))
              sentAs.set(id, (sentAs.get(id) ?? new Set<string>()).add(userOf(Object(assigns).who)));
          },
        }),
      );
  }
  await startNode();
  await startNode();

  const pages = ["ada", "omar"].map(
    (name) => new Page(name, new Network(cluster, noise), noise, prng.pick(PROOFS) ?? "a cookie"),
  );
  for (const { network } of pages) network.blocksWebSockets = prng.chance(0.25);
  vi.stubGlobal("fetch", (url: string, init: RequestInit) =>
    pages.find(({ name }) => name === new URL(url).host)?.network.poll(url, init),
  );

  const startMs = systemClock.now();
  const trace = pages.map(
    ({ name, network, proof }) => `${name} has ${proof}, and polls: ${network.blocksWebSockets}`,
  );
  const note = (line: string) => trace.push(`${systemClock.now() - startMs} ms: ${line}`);

  async function watch(durationMs: number): Promise<void> {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= 500) {
      await pass(Math.min(leftMs, 500));
      for (const page of pages) page.look();
    }
  }

  async function replaceNode(): Promise<void> {
    note("a node is killed");
    for (const page of pages) page.loseConnection();
    prng.pick(cluster.live)?.kill();
    for (const page of pages) page.network.dropDeadNodes();
    await startNode();
  }

  await watch(prng.between(0, 3_000));
  const killStep = prng.between(1, 2 * STEPS);
  const weighted = chooseActions(prng);
  let page = pages[0];

  for (let step = 1; step <= STEPS; step++) {
    // Most steps come in bursts on one page, so that they overlap.
    const isPause = prng.chance(0.2);
    if (isPause) page = prng.pick(pages);
    await watch(isPause ? prng.between(100, 3_000) : prng.between(0, 1) * prng.between(0, 100));
    if (step === killStep) await replaceNode();

    const action = prng.pick(weighted);
    if (page === undefined || action === undefined) throw new Error("nothing to pick");
    if (needsSignIn(page) && prng.chance(0.3)) {
      note(`${page.name} signs in again`);
      page.signIn({ isSignedIn: true });
    }
    note(`${page.name}: ${action.name} ${step}`);
    action.run(page, prng, step);
  }

  for (const one of pages) if (needsSignIn(one)) one.signIn({ isSignedIn: true });
  // Only a new connection has the current cookie.
  for (const one of pages) if (one.proof === "a cookie") drop(one, prng);
  await watch(35_000);
  const server = { runs, ...(await readServer(cluster, noise)) };

  for (const one of pages) {
    checkPushes(one, server);
    checkValues(one, pages, server);
  }

  // Each user returns for their unsaved edits.
  for (const user of [1, 2, 3]) {
    for (const one of pages) one.signIn({ user: one.name + user });
    await watch(6_000);
  }
  const { typed } = await readServer(cluster, noise);
  for (const one of pages) checkEditors(one, sentAs, typed);

  const violations = pages.flatMap(({ name, model }) => model.violations.map((line) => `${name}, ${line}`));
  violations.push(...misplaced.map((id) => `push ${id} has run with the params of another join`));
  for (const one of pages) one.close();
  await pass(1_500);

  const confirmed = pages.flatMap(({ pushes }) => pushes).filter(({ outcome }) => outcome === "ok").length;
  return { violations, confirmed, trace };
}

function needsSignIn({ account, proof, believedUser }: Page): boolean {
  return !account.isSignedIn || (proof === "a cookie" && believedUser !== account.user);
}

/** What a new client gets. */
async function readServer(
  cluster: RoomCluster,
  prng: Prng,
): Promise<Omit<ServerData, "runs"> & { typed: unknown[] }> {
  const page = new Page("reader", new Network(cluster, prng), prng, "an opaque token");
  const provider = documentProvider(page.client, "doc");
  const components = TOPICS.map((topic) => mountBinding(page.client, topic, page.model));
  await settled(page.board.join());
  await pass(2_000);

  const rooms = new Map<string, View>();
  const chats = new Map<string, number[]>();
  for (const { topic, get, notes } of components) {
    if (topic.startsWith("room")) rooms.set(topic, Object(get().state));
    if (topic.startsWith("chat")) chats.set(topic, notes?.().map(({ id }) => id) ?? []);
  }

  const typed = provider.doc.getArray("typed").toArray();
  provider.destroy();
  page.close();
  return { rooms, chats, typed };
}
