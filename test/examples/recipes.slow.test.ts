/** Runs the programs in `docs/recipes` as they are printed. `test/servers/manual/code-blocks.test.ts` checks their types. */
import { QueryClient, QueryObserver } from "@tanstack/query-core";
import { createElement, type FunctionComponent } from "react";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { phoenixToken } from "../../src/index.js";
import { documentProvider } from "../../src/yjs-client.js";
import { openReactPage } from "../support/browser/react-page.js";
import { lasting } from "../support/lasting.js";
import { connect } from "../support/manual/recipe-client.js";
import { RecipeCluster } from "../support/manual/recipe-cluster.js";
import { deferred, until } from "../support/wait.js";

const secretKeyBase = "a secret that signs the tokens of users";

/** What the tests use of a channel with state. */
interface RoomChannel<State> {
  readonly state: State | undefined;
  push(event: string, payload: object): Promise<unknown>;
  leave(): Promise<void>;
}

/** Waits until a value is as expected, and shows the difference if it never is. */
const eventually = <Value>(read: () => Value) => expect.poll(read, { timeout: 15_000, interval: 20 });

describe("the recipes, on three nodes", () => {
  beforeEach(() => {
    vi.stubEnv("API_KEY", "a-key-of-at-least-20-characters");
    vi.stubEnv("SECRET_KEY_BASE", secretKeyBase);
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    vi.unstubAllGlobals();
  });

  it("notifications reach all devices of one user, once, and the unread count follows", async () => {
    type Inbox = RoomChannel<{ unread: number; items: { id: string }[] }>;
    type Page = { openInbox(user: string, token: () => Promise<string>): Promise<Inbox> };
    type Worker = { notify(user: string, id: string, text: string): Promise<void> };

    const cluster = await RecipeCluster.start("notifications");
    const { openInbox } = await cluster.load<Page>("inbox.ts");
    const { notify } = await cluster.load<Worker>("worker.ts");
    const tokens = phoenixToken({ secret: secretKeyBase, salt: "user" });
    const open = (user: string, signedIn = user) => openInbox(user, async () => tokens.sign(signedIn));
    vi.stubGlobal("document", Object.assign(new EventTarget(), { title: "" }));

    const bob = await open("bob");
    const phone = await open("ada");
    const laptop = await open("ada");
    expect(cluster.nodesInUse).toBe(3);
    await expect(open("ada", "bob")).rejects.toMatchObject({ reason: "unauthorized" });
    await expect(phone.push("notify", { id: "0", text: "forged" })).rejects.toMatchObject({
      status: "error",
    });

    await notify("ada", "1", "Shipped");
    await notify("ada", "1", "Shipped");
    await Promise.all([cluster.failNode(), notify("ada", "2", "Delivered")]);
    await eventually(() => [phone.state?.unread, laptop.state?.unread]).toEqual([2, 2]);

    await phone.push("read", { id: "1" });
    const tablet = await open("ada");
    await eventually(() => [phone, laptop, tablet, bob].map(({ state }) => state?.unread)).toEqual([
      1, 1, 1, 0,
    ]);
    expect(tablet.state?.items.map(({ id }) => id)).toEqual(["2", "1"]);

    // All pages of this test share one title, and Bob's page would set it again when it is back from the failed node.
    await bob.leave();
    await notify("ada", "3", "Rate it");
    await eventually(() => document.title).toBe("(2) Inbox");
  });

  it("the live feed has each entry once and in order, and a new reader starts with the latest 20", async () => {
    type Entry = { id: string; text: string };
    type Page = { follow(name: string, render: (entries: Entry[]) => void): Promise<void> };
    type Source = { publish(name: string, entry: Entry): Promise<void> };

    const cluster = await RecipeCluster.start("live-feed");
    const { publish } = await cluster.load<Source>("source.ts");
    async function openReader() {
      const reader = { ids: [] as string[] };
      const { follow } = await cluster.load<Page>("feed.ts");
      await follow("match", (entries) => {
        reader.ids = entries.map(({ id }) => id);
      });
      return reader;
    }

    const readers = [await openReader(), await openReader(), await openReader()];
    expect(cluster.nodesInUse).toBe(3);

    const ids = Array.from({ length: 25 }, (_, index) => String(index));
    async function publishAll(some: string[]) {
      for (const id of some) await publish("match", { id, text: "Goal" });
    }
    await publishAll(ids.slice(0, 10));
    await Promise.all([cluster.failNode(), publishAll(ids.slice(9))]);

    const newestFirst = ids.toReversed();
    for (const reader of readers) await eventually(() => reader.ids).toEqual(newestFirst);
    const late = await openReader();
    await eventually(() => late.ids).toEqual(newestFirst.slice(0, 20));
  });

  it("the quiz starts once, hides its answers, and ends a question by answers or by time", async () => {
    type View = { round: number; question: object | null; scores: { score: number }[] };
    type Player = { quiz: RoomChannel<View>; startCountdown(): Promise<() => number> };

    const cluster = await RecipeCluster.start("quiz");
    const { play } = await cluster.load<{ play(game: string, name: string): Promise<Player> }>("player.ts");
    const ada = await play("slow", "Ada");
    const bob = await play("slow", "Bob");
    const eve = await play("slow", "Eve");
    expect(cluster.nodesInUse).toBe(3);

    const starts = await Promise.allSettled(
      [ada, bob].map(({ quiz }) => quiz.push("start", { seconds: 120 })),
    );
    expect(starts.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"]);
    await eventually(() => eve.quiz.state?.question).toEqual({
      text: "Which planet is the largest?",
      choices: ["Mars", "Jupiter"],
    });

    // A countdown that mounts later agrees with the first one.
    const first = await eve.startCountdown();
    await lasting(3_000);
    const later = await eve.startCountdown();
    expect(first()).toBeGreaterThan(60);
    expect(Math.abs(later() - first())).toBeLessThanOrEqual(1);

    await ada.quiz.push("answer", { round: 0, choice: 1 });
    await expect(ada.quiz.push("answer", { round: 0, choice: 0 })).rejects.toMatchObject({
      reason: "already answered",
    });
    await bob.quiz.push("answer", { round: 0, choice: 0 });
    await eve.quiz.push("answer", { round: 0, choice: 1 });
    await expect(bob.quiz.push("answer", { round: 0, choice: 1 })).rejects.toMatchObject({
      reason: "too late",
    });

    // Nobody answers in this game, and a node fails during its countdown.
    const silent = await play("fast", "Ada");
    await silent.quiz.push("start", { seconds: 1 });
    await cluster.failNode();

    await eventually(() => silent.quiz.state).toMatchObject({ round: 2, question: null });
    expect((await silent.startCountdown())()).toBe(0);
    for (const { quiz } of [ada, bob, eve])
      await eventually(() => quiz.state?.scores.map(({ score }) => score)).toEqual([1, 0, 1]);
  });

  describe("the shared document", () => {
    async function openDocument(cluster: RecipeCluster, name: string) {
      const provider = documentProvider(connect(cluster.url, { params: { name } }), "doc:minutes");
      onTestFinished(() => provider.destroy());
      provider.awareness.setLocalState({ name });

      await until(() => provider.isSynced, "the document is loaded");
      return { provider, text: provider.doc.getText() };
    }

    it("gives a late joiner the whole text and each caret once, after a failure and a deploy", async () => {
      const cluster = await RecipeCluster.start("yjs");
      const writers = [];
      for (const name of ["Ada", "Bob", "Eve"]) writers.push(await openDocument(cluster, name));
      expect(cluster.nodesInUse).toBe(3);

      let isDeployed = false;
      let typed = 0;
      const typing = writers.map(async ({ provider, text }, index) => {
        while (!isDeployed) {
          text.insert(0, String(index));
          typed++;
          await until(() => !provider.hasUnsavedChanges, "the edit is saved", 60_000);
        }
      });
      await cluster.failNode();
      await cluster.deploy();
      isDeployed = true;
      await Promise.all(typing);

      const late = await openDocument(cluster, "Guest");
      expect([late.text.length, late.provider.canWrite]).toEqual([typed, false]);
      for (const { provider, text } of [...writers, late]) {
        const names = () => [...provider.awareness.getStates().values()].map(({ name }) => name).sort();
        await eventually(() => text.toString()).toBe(late.text.toString());
        await eventually(names).toEqual(["Ada", "Bob", "Eve", "Guest"]);
      }
    });

    it("saves the whole text again after the store has lost it", async () => {
      const cluster = await RecipeCluster.start("yjs");
      const ada = await openDocument(cluster, "Ada");
      ada.text.insert(0, "Hello");
      await until(() => !ada.provider.hasUnsavedChanges, "the edit is saved");

      await cluster.loseStore();

      const late = await openDocument(cluster, "Lee");
      await eventually(() => late.text.toString()).toBe("Hello");
    });
  });

  it("TanStack Query fetches again after a change, also during its first fetch and during a failure", async () => {
    type Api = {
      addTodo(team: string, title: string): Promise<void>;
      listTodos(team: string): Promise<object[]>;
    };
    type Page = { keepFresh(queries: QueryClient, team: string): Promise<void> };

    const cluster = await RecipeCluster.start("tanstack-query");
    const { addTodo, listTodos } = await cluster.load<Api>("todos.ts");
    const firstResponses = deferred();
    async function openPage() {
      const queries = new QueryClient();
      const { keepFresh } = await cluster.load<Page>("keep-fresh.ts");
      await keepFresh(queries, "red");

      let fetches = 0;
      async function queryFn() {
        const todos = await listTodos("red");
        if (++fetches === 1) await firstResponses.promise;
        return todos;
      }
      const observer = new QueryObserver(queries, { queryKey: ["todos"], queryFn });
      onTestFinished(observer.subscribe(() => {}));
      return observer;
    }

    const pages = [await openPage(), await openPage(), await openPage()];
    const lengths = () => pages.map((page) => page.getCurrentResult().data?.length);
    expect(cluster.nodesInUse).toBe(3);

    await addTodo("red", "Write");
    await eventually(lengths).toEqual([1, 1, 1]);
    firstResponses.resolve();

    await Promise.all([cluster.failNode(), addTodo("red", "Test")]);
    await eventually(lengths).toEqual([2, 2, 2]);
  });

  it("the page of Next shows what its server action has broadcast, before and after it opened", async () => {
    const cluster = await RecipeCluster.start("next", "realtime/server.mts");
    const actions = await cluster.load<{ sign(form: FormData): Promise<void> }>("app/actions.ts");
    function sign(text: string) {
      const form = new FormData();
      form.set("text", text);
      return actions.sign(form);
    }

    await sign("first");
    await sign(" ");

    const { default: Guestbook } = await cluster.load<{ default: FunctionComponent }>("app/page.tsx");
    const page = await openReactPage();
    onTestFinished(() => page.close());
    await page.render(createElement(Guestbook));
    await eventually(() => page.text).toBe("firstSign");

    await Promise.all([cluster.failNode(), sign("second")]);
    await eventually(() => page.text).toBe("firstsecondSign");
  });
});
