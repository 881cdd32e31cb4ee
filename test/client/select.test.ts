/** A change to one of 1,000 cards renders that card only: in React with `useSelect`, and in Vue and Svelte with their own means. */

import { IDBFactory } from "fake-indexeddb";
import { createElement, memo, type ReactNode, StrictMode } from "react";
import { renderToString } from "react-dom/server";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { computed, effectScope, watchEffect } from "vue";
import { z } from "zod";
import { bindChannel } from "../../src/bindings.js";
import { type ChannelAt, type ChannelOptions, type ChannelsOf, indexedDb } from "../../src/client.js";
import { channel, error, socket } from "../../src/index.js";
import { type ChannelBinding, useChannel, useSelect } from "../../src/react.js";
import * as vue from "../../src/vue.js";
import { jsonVerifier } from "../support/auth/json-tokens.js";
import { openReactPage } from "../support/browser/react-page.js";
import { mountSvelte } from "../support/browser/svelte-page.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { tappedClient } from "../support/clients/tapped-client.js";
import { until } from "../support/wait.js";

type Card = { title: string; tags: string[] };
type State = { order: string[]; cards: Record<string, Card> };

const ids = Array.from({ length: 1_000 }, (_, index) => `c${index}`);
const byId = z.object({ id: z.string() });

const app = socket({
  auth: { verifier: jsonVerifier },
  connect: ({ token }) => ({ user: token.subject }),
  identity: ({ assigns }) => assigns.user,
}).channel(
  "board:*",
  channel<object, { user: string | undefined }>()
    .state((topic): State => {
      const cards = Object.fromEntries(ids.map((id) => [id, { title: topic, tags: ["new"] }]));
      return { order: ids, cards };
    })
    .join((ch) => (ch.assigns.user === "ada" ? undefined : error({ reason: "unauthorized" })))
    .action("rename", byId.extend({ title: z.string() }), ({ state }, { id, title }) => {
      if (title === "refused") return error({ reason: "bad title" });
      state.cards[id] = { title, tags: ["new"] };
      return undefined;
    })
    .action("raise", byId, ({ state }, { id }) => {
      state.order = [id, ...state.order.filter((other) => other !== id)];
    })
    .action("delete", byId.extend({ staysListed: z.boolean() }), ({ state }, { id, staysListed }) => {
      delete state.cards[id];
      if (!staysListed) state.order = state.order.filter((other) => other !== id);
    }),
);
type Types = ChannelAt<ChannelsOf<typeof app>, "board:a">;
type Select = (state: State, id: string) => unknown;

/** It copies every card, as a careless updater would. */
const optimistic: ChannelOptions<Types>["optimistic"] = {
  rename: (state, { id, title }) => ({
    ...state,
    cards: { ...structuredClone(state.cards), [id]: { title, tags: ["new"] } },
  }),
};

const start = useEndpoints();
afterEach(() => {
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
});

async function serve() {
  const { port, endpoint } = await start({ sockets: { "/socket": app } });
  const session = { user: "ada", tokens: 0 };
  const token = () => JSON.stringify({ sub: session.user, jti: `t${++session.tokens}` });
  const connect = () => tappedClient<typeof app>(port, undefined, { token, user: () => session.user });

  /** Another user's action. */
  const call = (event: string, payload: object) => endpoint.room("board:a").call(event, payload);
  return { session, connect, call };
}

interface Setup {
  readonly select?: Select;
  readonly keeps?: boolean;
  readonly isStrict?: boolean;
}

async function openBoard({ select = (state, id) => state.cards[id], keeps, isStrict }: Setup = {}) {
  vi.stubGlobal("indexedDB", new IDBFactory());
  const logged = vi.spyOn(console, "error").mockImplementation(() => {});
  const options = { optimistic, ...(keeps && { keep: indexedDb(), onRefused() {} }) };
  const server = await serve();
  const tapped = server.connect();
  const page = await openReactPage();
  onTestFinished(() => page.close());

  /** The id of the card, for each render. */
  const renders: string[] = [];
  const values = new Map<string, unknown>();
  let board: ChannelBinding<Types> | undefined;

  const CardView = memo(({ binding, id }: { binding: ChannelBinding<Types>; id: string }) => {
    const value = useSelect(binding, (state) => select(state, id));
    renders.push(id);
    values.set(id, value);
    return createElement("p", { id }, JSON.stringify(value) ?? "none");
  });

  /** `pinned` is shown with or without a state, as in a dialog. */
  function Board({ topic, pinned }: { topic: `board:${string}` | null; pinned?: string }): ReactNode {
    const { state, binding } = useChannel(tapped.client, topic, {}, options);
    board = binding;

    if (pinned !== undefined) return createElement(CardView, { binding, id: pinned });
    return state?.order.map((id) => createElement(CardView, { key: id, binding, id }));
  }

  function render(props: Parameters<typeof Board>[0]): Promise<void> {
    const element = createElement(Board, props);
    return page.render(isStrict ? createElement(StrictMode, null, element) : element);
  }
  const shows = (text: string) => until(() => page.text.includes(text), `the page shows ${text}`);
  const push = (id: string, title: string) => board?.push("rename", { id, title });

  await render({ topic: "board:a" });
  await shows("board:a");
  renders.length = 0;
  return { ...server, ...tapped, page, renders, values, logged, render, shows, push };
}
type Opened = Awaited<ReturnType<typeof openBoard>>;

async function renameC5({ call, shows }: Opened): Promise<void> {
  await call("rename", { id: "c5", title: "theirs" });
  await shows("theirs");
}

async function rebaseAndConfirm(opened: Opened): Promise<void> {
  opened.up.hold();
  const pushed = opened.push("c1", "mine");
  await opened.shows("mine");
  await renameC5(opened);

  opened.up.release();
  await pushed;
}

async function reconnect(opened: Opened): Promise<void> {
  opened.cut();
  await renameC5(opened);
}

async function renewToken(opened: Opened): Promise<void> {
  await opened.client.renewToken();
  await renameC5(opened);
}

/** It throws if the card is gone. */
const titleOf: Select = (state, id) => Object(state.cards[id]).title.toLowerCase();

const cases: [name: string, setup: Setup, change: (opened: Opened) => Promise<unknown>, renders: string[]][] =
  [
    ["another user's edit", {}, renameC5, ["c5"]],
    ["an edit in StrictMode, which renders twice", { isStrict: true }, renameC5, ["c5", "c5"]],
    ["an optimistic edit, its rebase and its confirmation", {}, rebaseAndConfirm, ["c1", "c5"]],
    ["the same with keep", { keeps: true }, rebaseAndConfirm, ["c1", "c5"]],
    ["an edit during a reconnect", {}, reconnect, ["c5"]],
    ["the same with keep", { keeps: true }, reconnect, ["c5"]],
    ["an edit after renewToken()", {}, renewToken, ["c5"]],
    ["the same with keep", { keeps: true }, renewToken, ["c5"]],
    ["a selector that returns a new array", { select: (state, id) => [state.cards[id]] }, renameC5, ["c5"]],
    [
      "a selector that returns new nested objects",
      { select: (state, id) => ({ copy: structuredClone(state.cards[id]) }) },
      renameC5,
      ["c5"],
    ],
    [
      "a refused optimistic edit",
      {},
      async ({ push, page }) => {
        await push("c1", "refused")?.catch(() => {});
        await until(() => !page.text.includes("refused"), "the edit is taken back");
      },
      ["c1", "c1"],
    ],
    [
      "a move, which changes only the list",
      {},
      async ({ call, page }) => {
        await call("raise", { id: "c7" });
        await until(() => page.container.firstElementChild?.id === "c7", "the card is first");
      },
      [],
    ],
    [
      "the deletion of a card whose selector throws",
      { select: titleOf },
      async ({ call, page }) => {
        await call("delete", { id: "c0", staysListed: false });
        await until(() => page.container.firstElementChild?.id === "c1", "the card is gone");
      },
      [],
    ],
  ];

describe("useSelect in each of 1,000 cards", () => {
  it.each(cases)("renders only the changed cards: %s", async (_name, setup, change, renders) => {
    const opened = await openBoard(setup);
    await change(opened);

    // Whatever the change has caused comes before this one.
    await opened.call("rename", { id: "c999", title: "last" });
    await opened.shows("last");
    expect(opened.renders.filter((id) => id !== "c999")).toEqual(renders);
    expect(opened.logged).not.toHaveBeenCalled();
  });

  it("follows its props in the same render", async () => {
    const opened = await openBoard({ select: titleOf });
    await opened.render({ topic: "board:a", pinned: "c5" });
    await renameC5(opened);
    opened.renders.length = 0;

    await opened.render({ topic: "board:a", pinned: "c6" });
    expect([opened.page.text, opened.renders]).toEqual(['"board:a"', ["c6"]]);
  });

  it("returns the same object from a new selector with an equal result", async () => {
    const { render, values } = await openBoard({ select: (state, id) => ({ ...state.cards[id] }) });
    await render({ topic: "board:a", pinned: "c1" });
    await render({ topic: "board:a", pinned: "c2" });

    expect(values.get("c2")).toBe(values.get("c1"));
  });

  it("returns undefined and logs once while the selector throws, and recovers", async () => {
    const opened = await openBoard({ select: titleOf });
    await opened.call("delete", { id: "c5", staysListed: true });
    await opened.shows("none");
    await opened.call("rename", { id: "c6", title: "other" });
    await renameC5(opened);

    expect(opened.renders.toSorted()).toEqual(["c5", "c5", "c6"]);
    expect(opened.logged.mock.calls).toEqual([[expect.any(String), expect.any(TypeError)]]);
  });

  function cyclic(title: unknown): object {
    const parent = { children: [{}], toJSON: () => title };
    parent.children = [{ parent }, { parent }];
    return parent;
  }

  it.each<[string, (title: unknown) => object]>([
    ["a Map", (title) => Object.assign(new Map(), { toJSON: () => title })],
    ["a cycle", cyclic],
  ])("doesn't loop for a result that it can't compare: %s", async (_name, wrap) => {
    const opened = await openBoard({ select: (state, id) => wrap(titleOf(state, id)) });
    await renameC5(opened);

    expect(opened.renders).toHaveLength(1_000);
  });

  it.each(["board:b", null] as const)("shows nothing of the previous topic in %s", async (topic) => {
    const { render, page, down, shows } = await openBoard({ select: titleOf });
    await render({ topic: "board:a", pinned: "c1" });

    down.hold();
    await render({ topic, pinned: "c1" });
    expect(page.text).toBe("none");

    down.release();
    await shows(topic ?? "none");
  });

  it.each([false, true])("shows nothing of the previous user, with keep: %s", async (keeps) => {
    const { render, page, session, client, down } = await openBoard({ select: titleOf, keeps });
    await render({ topic: "board:a", pinned: "c1" });

    down.hold();
    session.user = "bob";
    void client.renewToken();
    await render({ topic: "board:a", pinned: "c1" });
    expect(page.text).toBe("none");
  });

  it("has no state on the server, and joins by itself with a binding of bindChannel", async () => {
    const { client, up } = (await serve()).connect();
    const board = bindChannel(client, "board:a");
    const Count = () => `${useSelect(board, ({ order }) => order.length)}`;

    expect(renderToString(createElement(Count))).toBe("undefined");
    expect(up.count("phx_join")).toBe(0);

    const page = await openReactPage();
    onTestFinished(() => page.close());
    await page.render(createElement(Count));
    await until(() => page.text === "1000", "the state is shown");

    // Hydration must match the server's HTML, even if the state has arrived.
    expect(renderToString(createElement(Count))).toBe("undefined");
  });
});

it("a snapshot names its binding, and can still be printed as JSON", async () => {
  const board = bindChannel((await serve()).connect().client, "board:a");

  expect(board.get().binding).toBe(board);
  expect(JSON.parse(JSON.stringify(board.get()))).toMatchObject({ topic: "board:a" });
});

describe("without useSelect", () => {
  type Client = Opened["client"];

  /** Each calls `rendered` whenever it updates a card. */
  const frameworks: Record<string, (client: Client, rendered: (card?: Card) => void) => unknown> = {
    "computed in Vue"(client, rendered) {
      const scope = effectScope();
      onTestFinished(() => scope.stop());

      scope.run(() => {
        const { state } = vue.useChannel(client, "board:a", {}, { optimistic });
        for (const id of ids) {
          const card = computed(() => state.value?.cards[id]);
          // A component's render function is such an effect.
          watchEffect(() => rendered(card.value));
        }
      });
    },

    "$derived in Svelte": (client, rendered) =>
      mountSvelte(
        `<script>
          import { useChannel } from "simurgh/svelte";
          const { client, optimistic, ids, rendered } = $props();
          const board = useChannel(client, "board:a", {}, { optimistic });
        </script>
        {#each ids as id (id)}
          {@const card = $board.state?.cards[id]}
          <p>{rendered(card)}</p>
        {/each}`,
        { client, optimistic, ids, rendered },
      ),
  };

  it.each(Object.keys(frameworks))("%s updates only the changed cards", async (name) => {
    const { connect, call } = await serve();
    const { client, up, cut } = connect();
    const titles: string[] = [];
    await frameworks[name]?.(client, (card) => void (card && titles.push(card.title)));
    await until(() => titles.length === 1_000, "all cards are shown");
    titles.length = 0;

    const board = client.channel("board:a", { optimistic });
    await board.join();
    up.hold();
    const pushed = board.push("rename", { id: "c1", title: "mine" });
    await call("rename", { id: "c5", title: "theirs" });
    await until(() => titles.includes("theirs"), "the edit is rebased");
    up.release();
    await pushed;

    cut();
    await call("rename", { id: "c6", title: "last" });
    await until(() => titles.includes("last"), "the client has reconnected");
    expect(titles).toEqual(["mine", "theirs", "last"]);
  });
});
