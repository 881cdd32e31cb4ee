/** Components share the join of a topic, whose params can select a tenant. No push may run for another page's team. */

import fc from "fast-check";
import {
  Activity,
  createElement,
  type ReactNode,
  StrictMode,
  Suspense,
  startTransition,
  use,
  useEffect,
  useLayoutEffect,
  useState,
} from "react";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import * as vue from "vue";
import { WebSocket } from "ws";
import { z } from "zod";
import { bindChannel } from "../../src/bindings.js";
import { connect, otherPresences } from "../../src/client.js";
import { channel, error, socket } from "../../src/index.js";
import * as hooks from "../../src/react.js";
import * as composables from "../../src/vue.js";
import { openReactPage } from "../support/browser/react-page.js";
import { mountSvelte } from "../support/browser/svelte-page.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const outcomeOf = (call: Promise<unknown>) => call.catch((error) => error.reason ?? error.message);

async function openServer() {
  const teams = new WeakMap<object, string>();
  const joins: string[] = [];
  /** The team that each push was meant for, and the one that it ran for. */
  const runs: string[] = [];

  const app = socket().channel(
    "chat",
    channel<{ said: { n: number } }>()
      .history("said")
      .join(
        z.object({ team: z.string().optional(), name: z.string().optional() }),
        (ch, { team = "none" }) => {
          if (team === "locked") return error({ reason: "locked" });
          teams.set(ch, team);
          joins.push(team);
          return { team };
        },
      )
      .presence(z.object({ x: z.number() }))
      .on("save", z.object({ team: z.string() }), (ch, { team }) => {
        runs.push(`${team} as ${teams.get(ch)}`);
        return teams.get(ch);
      }),
  );
  const { port, endpoint } = await start({ sockets: { "/socket": app } });
  function connectOther(params = { other: "yes" }) {
    const client = connect<typeof app>(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket, params });
    onTestFinished(() => client.disconnect());
    return client;
  }
  const client = connectOther({ other: "no" });

  const strayRuns = () => runs.filter((run) => new Set(run.split(" as ")).size > 1);
  return { client, connectOther, endpoint, joins, runs, strayRuns };
}

/** Renders outside of `act`, which would run layout effects and other effects in one turn. */
async function openScreen() {
  const page = await openReactPage();
  onTestFinished(() => page.close());
  let setContent = (_content: ReactNode) => {};
  function Screen() {
    const [content, set] = useState<ReactNode>();
    setContent = set;
    return content;
  }
  await page.render(createElement(Screen));

  return {
    render: (content: ReactNode, isUrgent = false) =>
      isUrgent ? setContent(content) : startTransition(() => setContent(content)),
    shows: (text: string) => expect.poll(() => page.text, { timeout: 10_000, interval: 5 }).toBe(text),
  };
}

const swaps = ["unmounts", "is hidden"];
const effects = ["an effect", "a layout effect"];
const pushers = ["the page", "its child", "a child without params"];
const surroundings = ["alone", "under a header", "under StrictMode"];
const cases = swaps.flatMap((swap) =>
  effects.flatMap((effect) =>
    pushers.flatMap((pusher) => surroundings.map((around) => ({ swap, effect, pusher, around }))),
  ),
);

describe("React", () => {
  it.each(cases)(
    "a page $swap $around, and $pusher pushes in $effect of the next",
    async ({ swap, effect, pusher, around }) => {
      const { client, strayRuns } = await openServer();
      const { render, shows } = await openScreen();
      const useThisEffect = effect === "an effect" ? useEffect : useLayoutEffect;
      const arrivals: Promise<unknown>[] = [];
      const settled: string[] = [];
      const shown = new Set<string>();

      function useSaves(push: (event: "save", payload: { team: string }) => Promise<unknown>, team: string) {
        useThisEffect(() => {
          arrivals.push(outcomeOf(push("save", { team })));
          return () => void outcomeOf(push("save", { team }));
        }, []);
      }
      function Child({ team, chat }: { team: string; chat: ReturnType<typeof useChat> }) {
        useSaves(pusher === "its child" ? chat.push : useChat().push, team);
        return null;
      }
      const useChat = (params = {}) => hooks.useChannel(client, "chat", params);
      function Page({ team }: { team: string }) {
        const chat = useChat({ team });
        useEffect(() => void settled.push(team), [team]);
        if (pusher === "the page") useSaves(chat.push, team);
        useLayoutEffect(() => void shown.add(`${team} sees ${chat.reply?.team ?? team}`));
        return [
          `${chat.reply?.team} `,
          pusher !== "the page" && createElement(Child, { key: 1, team, chat }),
        ];
      }
      const Header = () => `header ${useChat().reply?.team}`;

      const visited = new Set<string>();
      for (const team of ["a", "b", "a"]) {
        const pages = [...(swap === "unmounts" ? [team] : visited.add(team))].map((key) =>
          createElement(Activity, {
            key,
            mode: key === team ? "visible" : "hidden",
            children: createElement(Page, { team: key }),
          }),
        );
        const header = around === "under a header" && createElement(Header, { key: "header" });
        render(around === "under StrictMode" ? createElement(StrictMode, null, pages) : [...pages, header]);

        await until(() => settled.at(-1) === team, "all effects have run");
        const outcomes = await Promise.all(arrivals.splice(0));
        // A hidden child can't know that its page is about to be shown, and must not move the header.
        const isTooEarly = around === "under a header" && swap === "is hidden" && pusher !== "the page";
        if (isTooEarly && effect === "a layout effect")
          expect([team, "params changed"]).toContain(outcomes[0]);
        else expect(new Set(outcomes)).toEqual(new Set([team]));

        if (swap === "unmounts") await shows(header ? `${team} header ${team}` : `${team} `);
      }
      expect(strayRuns()).toEqual([]);
      expect([...shown].toSorted()).toEqual(["a sees a", "b sees b"]);
    },
  );

  async function openPages() {
    const server = await openServer();
    const screen = await openScreen();
    const rejoins: Record<string, (params?: object) => Promise<unknown>> = {};
    const saves: Record<string, () => Promise<unknown>> = {};

    function Page({ id, params, pending }: { id: string; params: object; pending?: Promise<unknown> }) {
      const chat = hooks.useChannel(server.client, "chat", params);
      const list = hooks.useEventList(chat, "said").map(({ n }) => n);
      rejoins[id] = chat.rejoin;
      saves[id] = () => outcomeOf(chat.push("save", { team: id }));
      if (pending) use(pending);
      return `${id}:${chat.reply?.team}${list} `;
    }
    const page = (id: string, params = {}, pending?: Promise<unknown>) =>
      createElement(Page, { key: id, id, params, ...(pending && { pending }) });
    return { ...server, ...screen, page, rejoins, save: (id: string) => saves[id]?.() };
  }

  it.each([
    ["the same params", { team: "a", name: "x" }, ["a"]],
    ["the same params in another order", { name: "x", team: "a" }, ["a"]],
    ["another since", { team: "a", name: "x", since: "-1" }, ["a"]],
    ["other params", { team: "b", name: "x" }, ["a", "b"]],
    ["fewer params", { name: "x" }, ["a", "none"]],
    ["no params", {}, ["a", "none"]],
  ])("the next page has %s", async (_name, params, expected) => {
    const { render, shows, page, joins } = await openPages();
    render(page("first", { team: "a", name: "x" }));
    await shows("first:a ");

    render(page("next", params));
    await shows(`next:${expected.at(-1)} `);
    expect(joins).toEqual(expected);
  });

  it("a page that has inherited the join reconnects with its own params", async () => {
    const { client, render, shows, page, joins } = await openPages();
    render(page("first", { team: "a" }));
    await shows("first:a ");
    render(page("next", { team: "a" }));
    await shows("next:a ");

    render([page("next", { team: "b" }), "changed"]);
    await shows("next:a changed");
    await client.renewToken();
    await shows("next:b changed");
    expect(joins).toEqual(["a", "b"]);
  });

  it("a page that is gone can't push for the next one's team", async () => {
    const { render, shows, page, save, runs } = await openPages();
    render([page("a", { team: "a" }), page("child"), page("header")]);
    await shows("a:a child:a header:a ");

    render([page("b", { team: "b" }), page("header")]);
    await shows("b:b header:b ");
    expect([await save("a"), await save("child")]).toEqual(["join chat first", "join chat first"]);
    expect(runs).toEqual([]);
  });

  it("a page that overlaps with the one before can't push until that one is gone", async () => {
    const { render, shows, page, save } = await openPages();
    render([page("a", { team: "a" }), page("b", { team: "b" })]);
    await shows("a:a b:a ");
    expect([await save("a"), await save("b")]).toEqual(["a", "params changed"]);

    render([page("b", { team: "b" })]);
    await shows("b:b ");
    expect(await save("b")).toBe("b");
  });

  it.each([
    ["some of the params", { team: "a" }, { team: "a" }, ["a"]],
    ["more params", { team: "a" }, { team: "a", name: "x" }, ["a", "a"]],
    ["the params that the first one has by now", { team: "b" }, { team: "b" }, ["a", "b"]],
  ])("a second component pushes if it has %s", async (name, now, params, expected) => {
    const { render, shows, page, save, joins } = await openPages();
    const extra = name === "some of the params" && { name: "x" };
    render([page("first", { team: "a", ...extra })]);
    await shows("first:a ");

    render([page("first", { ...now, ...extra }), page("second", params)]);
    await shows(`first:${params.team} second:${params.team} `);
    expect([await save("second"), await save("first"), joins]).toEqual([params.team, params.team, expected]);
  });

  it.each(["rejoin", "renewToken"])(
    "a component can't push once %s has switched another one's team",
    async (how) => {
      const { client, render, shows, page, save, rejoins } = await openPages();
      render([page("b", { team: "a" }), page("a", { team: "a" })]);
      await shows("b:a a:a ");

      render([page("b", { team: "b" }), page("a", { team: "a" }), "changed"]);
      await shows("b:a a:a changed");
      await (how === "rejoin" ? rejoins.b?.() : client.renewToken());
      await shows("b:b a:b changed");
      expect([await save("a"), await save("b")]).toEqual(["params changed", "b"]);

      render([page("a", { team: "a" })]);
      await shows("a:a ");
    },
  );

  it("what a dialog passes to rejoin outlasts it, also for components that come later", async () => {
    const { render, shows, page, save, rejoins, joins } = await openPages();
    render([page("page", { team: "a" }), page("dialog", { team: "a" })]);
    await shows("page:a dialog:a ");
    await rejoins.dialog?.({ team: "b" });
    expect(await save("page")).toBe("b");

    render([page("page", { team: "a" }), page("later", { team: "a" }), page("tooltip")]);
    await shows("page:b later:b tooltip:b ");
    expect([await save("later"), await save("tooltip"), joins]).toEqual(["b", "b", ["a", "b"]]);
  });

  it("the component that is left gives the join its params", async () => {
    const { client, render, shows, page } = await openPages();
    render([page("first", { team: "a" }), page("second", { team: "a" })]);
    await shows("first:a second:a ");
    render([page("second", { team: "b" })]);
    await shows("second:b ");

    render([page("second", { team: "c" }), "changed"]);
    await shows("second:b changed");
    await client.renewToken();
    await shows("second:c changed");
  });

  it.each(["a header", "a plain channel"])("%s joins again after a page that was refused", async (what) => {
    const { client, render, shows, page } = await openPages();
    const plain = client.channel("chat");
    const header = what === "a header" && page("header");
    const ofHeader = (team?: string) => (header ? `header:${team} ` : "");

    render([header, page("a", { team: "a" })]);
    await shows(`${ofHeader("a")}a:a `);
    if (!header) await plain.join();

    render([header, page("locked", { team: "locked" })]);
    await until(() => !Object(plain).socket().findTopic("chat"), "the page is refused");
    await shows(`${ofHeader()}locked:undefined `);

    render([header, page("b", { team: "b" })]);
    await shows(`${ofHeader("b")}b:b `);
    expect(plain.status).toBe(header ? "closed" : "joined");
  });

  it("a form that a refusal brings up, and that is refused too, stays", async () => {
    const { client, render, shows, page } = await openPages();
    let mounts = 0;
    function Form() {
      useEffect(() => void mounts++, []);
      return `${hooks.useChannel(client, "chat", { team: "locked" }).error?.reason}`;
    }
    const Locked = () => hooks.useChannel(client, "chat", { team: "locked" }).error && createElement(Form);

    render(createElement(Locked));
    await shows("locked");
    render([page("b", { team: "b" })]);
    await shows("b:b ");
    expect(mounts).toBe(1);
  });

  it("a form without params adds its override to those of the page", async () => {
    const { render, shows, page, save, rejoins } = await openPages();
    render([page("a", { team: "a" }), page("form")]);
    await shows("a:a form:a ");

    expect(await rejoins.form?.({ name: "x" })).toEqual({ team: "a" });
    expect([await save("a"), await save("form")]).toEqual(["a", "a"]);
  });

  it("a plain channel without params follows the next page", async () => {
    const { client, render, shows, page, save } = await openPages();
    render(page("a", { team: "a" }));
    await shows("a:a ");
    const plain = client.channel("chat");
    await plain.join();

    render(page("b", { team: "b" }));
    await shows("b:b ");
    expect([await save("b"), await save("a"), plain.reply]).toEqual(["b", "join chat first", { team: "b" }]);
  });

  it("a page without params doesn't inherit them through a header", async () => {
    const { render, shows, page } = await openPages();
    render([page("header"), page("a", { team: "a" })]);
    await shows("header:a a:a ");
    render([page("header"), page("own")]);
    await shows("header:none own:none ");
  });

  it("params that throw don't fail another component", async () => {
    const { render, shows, page } = await openPages();
    let session: { team: string } | undefined = { team: "a" };
    const params = () => ({ team: (session as { team: string }).team });
    render([page("a", params)]);
    await shows("a:a ");

    session = undefined;
    render([page("a", params), page("header"), page("b", { team: "b" })]);
    await shows("a:a header:a b:a ");
  });

  it.each(["later", "right after the join"])(
    "a header keeps its presence and its events if the page changes %s",
    async (when) => {
      const { client, connectOther, endpoint, render, shows, page } = await openPages();
      const heard: unknown[] = [];
      function Header() {
        const chat = hooks.useChannel(client, "chat");
        const setPresence = hooks.useSetPresence(chat);
        useEffect(() => setPresence({ x: 1 }), [setPresence]);
        hooks.useEvent(chat, "said", ({ n }) => heard.push(n));
        hooks.useHistoryNotice(chat, () => heard.push("gap"));
        return null;
      }
      function Sender() {
        useEffect(() => void endpoint.broadcast("chat", "said", { n: 1 }), []);
        return null;
      }
      const header = createElement(Header, { key: "header" });
      render([header, page("a", { team: "a" })]);
      await shows("a:a ");
      if (when === "later") {
        await endpoint.broadcast("chat", "said", { n: 0 });
        await until(() => heard.pop() === 0, "the header has a position");
      }

      render([header, page("b", { team: "b" }), createElement(Sender, { key: "sender" })]);
      await until(() => heard.length > 0, "the header has the event, or is told");
      if (when === "later") expect(heard).toEqual([1]);

      const other = connectOther().channel("chat");
      const others = otherPresences(other);
      await other.join();
      await until(() => others.entries[0]?.meta.x === 1, "another client sees the header");
    },
  );

  it("a thousand components call their params a few times each", async () => {
    const { render, shows, page, client } = await openPages();
    const params = vi.fn(() => ({}));
    const Card = () => void hooks.useChannel(client, "chat", params);
    render([...Array.from({ length: 1_000 }, (_, key) => createElement(Card, { key })), page("last")]);

    await shows("last:none ");
    expect(params.mock.calls.length).toBeLessThan(5_000);
  });

  it("a page doesn't replace the params of a plain channel", async () => {
    const { client, render, shows, page, save } = await openPages();
    await client.channel("chat").join({ team: "a" });

    render(page("b", { team: "b" }));
    await shows("b:a ");
    expect(await save("b")).toBe("params changed");
  });

  it.each([
    ["other params", { team: "b" }, "params changed"],
    ["no params", {}, "a"],
  ])("a suspended page keeps its join, beside a fallback with %s", async (_name, ofFallback, outcome) => {
    const { endpoint, render, shows, page, save, joins } = await openPages();
    const fallback = page("b", ofFallback);
    const params = { team: "a", since: "-9" };
    render(createElement(Suspense, { key: 1, fallback }, page("a", params)));
    await shows("a:a ");

    let resume = () => {};
    const pending = new Promise<void>((resolve) => {
      resume = resolve;
    });
    render(createElement(Suspense, { key: 1, fallback }, page("a", params), page("slow", {}, pending)), true);
    await shows("b:a ");
    expect(await save("b")).toBe(outcome);
    await endpoint.broadcast("chat", "said", { n: 1 });

    resume();
    await shows("a:a1 slow:a ");
    expect([await save("a"), joins]).toEqual(["a", ["a"]]);
  });

  const page = fc.record({
    team: fc.constantFrom("a", "b", "none"),
    mode: fc.constantFrom("visible", "visible", "hidden", "gone"),
  });
  const step = fc.record({
    modes: fc.array(
      page.map(({ mode }) => mode),
      { minLength: 3, maxLength: 3 },
    ),
    hasHeader: fc.boolean(),
    isUrgent: fc.boolean(),
    reconnects: fc.boolean(),
  });
  const visits = fc.record({
    teams: fc.array(
      page.map(({ team }) => team),
      { minLength: 3, maxLength: 3 },
    ),
    steps: fc.array(step, { minLength: 6, maxLength: 6 }),
    inLayout: fc.boolean(),
  });

  it.each(fc.sample(visits, { seed: 1, numRuns: 40 }))(
    "random visits %#",
    async ({ teams, steps, inLayout }) => {
      const { client, runs } = await openServer();
      const { render } = await openScreen();
      const useThisEffect = inLayout ? useLayoutEffect : useEffect;
      const saves = new Map<string, () => Promise<unknown>>();
      let rendered = -1;

      function useSaves(id: string, team: string, params: object) {
        const { push } = hooks.useChannel(client, "chat", params);
        const save = () => outcomeOf(push("save", { team: `${id} ${team}` }));
        saves.set(id, save);
        useThisEffect(() => {
          void save();
          return () => void save();
        }, []);
      }
      const Child = ({ id, team }: { id: string; team: string }) => void useSaves(`child-${id}`, team, {});
      function Page({ id, team }: { id: string; team: string }) {
        useSaves(`page-${id}`, team, team === "none" ? {} : { team });
        return createElement(Child, { id, team });
      }
      const Header = () => void hooks.useChannel(client, "chat");
      function Step({ index }: { index: number }) {
        useEffect(() => {
          rendered = index;
        });
        return null;
      }

      for (const [index, { modes, hasHeader, isUrgent, reconnects }] of steps.entries()) {
        const pages = modes.map((mode, id) => {
          const children = createElement(Page, { id: String(id), team: teams[id] ?? "" });
          return mode !== "gone" && createElement(Activity, { key: id, mode, children });
        });
        const header = hasHeader && createElement(Header, { key: "header" });
        render([header, ...pages, createElement(Step, { key: "step", index })], isUrgent);
        await until(() => rendered === index, "the effects have run");
        if (reconnects) await client.renewToken();

        // Hidden and unmounted components push, too.
        for (const save of saves.values()) await save();

        const visible = teams.flatMap((team, id) => (modes[id] === "visible" ? [{ team, id }] : []));
        const named = new Set(visible.map(({ team }) => team).filter((team) => team !== "none"));
        if (named.size !== 1) continue;

        for (const { id } of visible)
          for (const kind of ["page", "child"])
            expect(await saves.get(`${kind}-${id}`)?.()).toBe([...named][0]);
      }

      const ofPages = runs
        .map((run) => run.split(" "))
        .filter(([id, team]) => id?.startsWith("page") && team !== "none");
      expect(ofPages.filter(([, team, , actual]) => team !== actual)).toEqual([]);
    },
  );
});

describe("Vue", () => {
  const nothing = () => null;
  const node = () => ({});
  const { createApp } = vue.createRenderer<object, object>({
    createElement: node,
    createText: node,
    createComment: node,
    parentNode: node,
    nextSibling: nothing,
    insert: nothing,
    remove: nothing,
    setText: nothing,
    setElementText: nothing,
    patchProp: nothing,
  });

  it.each(
    ["unmounts", "is kept alive"].flatMap((swap) =>
      ["the page", "a child without params"].map((pusher) => ({ swap, pusher })),
    ),
  )("a page $swap, and $pusher pushes when the next one appears", async ({ swap, pusher }) => {
    const { client, endpoint, strayRuns } = await openServer();
    const arrivals: Promise<unknown>[] = [];
    const saves: Record<string, () => Promise<unknown>> = {};
    const views: Record<string, () => string> = {};

    function useSaves(
      chat: { push(event: "save", payload: { team: string }): Promise<unknown> },
      team: string,
    ) {
      const save = () => outcomeOf(chat.push("save", { team }));
      saves[team] = save;
      (swap === "unmounts" ? vue.onMounted : vue.onActivated)(() => arrivals.push(save()));
    }
    const Child = vue.defineComponent(
      ({ team }: { team: string }) => {
        useSaves(composables.useChannel(client, "chat"), team);
        return nothing;
      },
      { props: ["team"] },
    );
    const Page = vue.defineComponent(
      ({ team }: { team: string }) => {
        const chat = composables.useChannel(client, "chat", { team, since: "-9" });
        const list = composables.useEventList(chat, "said");
        views[team] = () => `${chat.reply.value?.team} ${list.value.length}`;
        if (pusher === "the page") useSaves(chat, team);
        return () => pusher !== "the page" && vue.h(Child, { team });
      },
      { props: ["team"] },
    );

    const team = vue.ref("a");
    const page = () => vue.h(Page, { key: team.value, team: team.value });
    const app = createApp(() => (swap === "unmounts" ? page() : vue.h(vue.KeepAlive, page)));
    app.mount({});
    onTestFinished(() => app.unmount());

    for (const [index, next] of ["a", "b", "a"].entries()) {
      const before = team.value;
      team.value = next;
      await until(() => arrivals.length > 0, "the page has pushed");
      expect(await arrivals.pop()).toBe(next);
      if (before !== next) expect(await saves[before]?.()).toMatch(/params changed|join chat first/);

      await endpoint.broadcast("chat", "said", { n: index });
      await expect.poll(() => views[next]?.(), { timeout: 10_000 }).toBe(`${next} ${index + 1}`);
    }
    expect(strayRuns()).toEqual([]);
  });

  function mount(render: () => unknown) {
    const app = createApp(render as () => vue.VNode);
    app.mount({});
    onTestFinished(() => app.unmount());
  }

  it("a child without params pushes inside Suspense, when an asynchronous page appears", async () => {
    const { client, joins } = await openServer();
    const arrivals: Promise<unknown>[] = [];
    const Child = vue.defineComponent(() => {
      const { push } = composables.useChannel(client, "chat");
      vue.onMounted(() => arrivals.push(outcomeOf(push("save", { team: "a" }))));
      return nothing;
    });
    const Page = vue.defineComponent(async () => {
      composables.useChannel(client, "chat", { team: "a" });
      await new Promise(setImmediate);
      return () => vue.h(Child);
    });

    const key = vue.ref(0);
    mount(() => vue.h(vue.Suspense, null, () => vue.h(Page, { key: key.value })));
    for (key.value of [0, 1]) {
      await until(() => arrivals.length > 0, "the child has pushed");
      expect(await arrivals.pop()).toBe("a");
    }
    expect(joins.filter((team) => team === "a")).toEqual(["a"]);
  });

  it.each([
    ["b", "params changed"],
    ["a", "a"],
  ])("a refused page returns from KeepAlive beside a component of team %s", async (team, outcome) => {
    const { client, strayRuns } = await openServer();
    const state = vue.reactive({ team: "locked", isShown: true, hasSidebar: false });
    const channels: Record<string, ReturnType<typeof useChat>> = {};
    const useChat = (params = () => ({})) => composables.useChannel(client, "chat", params);
    const save = () => outcomeOf(channels.child?.push("save", { team: "a" }) ?? Promise.resolve());

    const component = (name: string, params?: () => object, render: () => vue.VNodeChild = nothing) =>
      vue.defineComponent(() => {
        channels[name] = useChat(params);
        if (name === "child") vue.onActivated(save);
        return render;
      });
    const [Child, About] = [component("child"), vue.defineComponent(() => nothing)];
    const Page = component(
      "page",
      () => ({ team: state.team }),
      () => vue.h(Child),
    );
    const Sidebar = component("sidebar", () => ({ team }));
    const page = () => vue.h(state.isShown ? Page : About);
    mount(() => vue.h("main", [vue.h(vue.KeepAlive, page), state.hasSidebar && vue.h(Sidebar)]));
    await until(() => channels.child?.error.value, "the page is refused");

    Object.assign(state, { team: "a", isShown: false });
    await vue.nextTick();
    state.hasSidebar = true;
    await until(() => channels.sidebar?.status.value === "joined", "the sidebar has joined");

    state.isShown = true;
    await until(() => channels.child?.status.value === "joined", "the child has joined");
    expect([await save(), strayRuns()]).toEqual([outcome, []]);
  });

  describe("a page in KeepAlive, whose params follow the route", () => {
    async function openRoutes() {
      const server = await openServer();
      const route = vue.reactive({ team: "a" as string | undefined, token: "first" });
      const saves: Record<string, () => Promise<unknown>> = {};
      const activations: Promise<unknown>[] = [];
      const heard: string[] = [];
      const inHeader: number[] = [];

      const Inner = vue.defineComponent(() => {
        const own = route.team ?? "";
        const chat = composables.useChannel(server.client, "chat", () => ({
          team: route.team,
          name: route.token,
        }));
        const save = () => outcomeOf(chat.push("save", { team: own }));
        saves[own] = save;
        vue.onActivated(() => activations.push(save()));
        composables.useEvent(chat, "said", ({ n }) => heard.push(`${n} as ${chat.reply.value?.team}`));
        return nothing;
      });
      const Page = vue.defineComponent(() => () => vue.h(Inner));
      const About = vue.defineComponent(() => nothing);
      const Header = vue.defineComponent(() => {
        composables.useEvent(composables.useChannel(server.client, "chat"), "said", ({ n }) =>
          inHeader.push(n),
        );
        return nothing;
      });
      const page = () => (route.team ? vue.h(Page, { key: route.team }) : vue.h(About));
      mount(() => vue.h("main", [vue.h(vue.KeepAlive, page), vue.h(Header)]));

      async function visit(team: string | undefined) {
        route.team = team;
        await vue.nextTick();
        if (team) expect(await until(() => activations.pop(), "the page has pushed")).toBe(team);
      }
      await visit("a");
      return { ...server, route, visit, heard, inHeader, save: (team: string) => saves[team]?.() };
    }

    it("can't push for the next team, and gets its own back", async () => {
      const { visit, save, strayRuns } = await openRoutes();
      await visit("b");
      expect(await save("a")).toBe("params changed");

      await visit("a");
      expect([await save("a"), await save("b"), strayRuns()]).toEqual(["a", "params changed", []]);
    });

    it("doesn't send its waiting pushes after a reconnect on another route", async () => {
      const { client, visit, save, strayRuns } = await openRoutes();
      const { connection } = Object(client.channel("chat")).socket();
      connection.stop();
      const before = save("a");
      await visit(undefined);

      expect([await save("a"), await before]).toEqual(["params changed", "params changed"]);
      await visit("a");
      expect(strayRuns()).toEqual([]);
    });

    it.each(["online", "offline"])(
      "is left %s, hears nothing of the other route, and then gets what it has missed",
      async (network) => {
        const { client, endpoint, joins, visit, heard, inHeader } = await openRoutes();
        await endpoint.broadcast("chat", "said", { n: 1 });
        await until(() => heard.length === 1, "the first event");

        if (network === "offline") Object(client.channel("chat")).socket().connection.stop();
        await visit(undefined);
        const count = joins.length;
        Object(client.channel("chat")).socket().reconnect();
        await until(
          () => joins.length > count && client.channel("chat").reply?.team === "none",
          "the header has joined again",
        );
        await endpoint.broadcast("chat", "said", { n: 2 });
        await until(() => inHeader.includes(2), "the header has the second event");

        await visit("a");
        await expect.poll(() => heard, { timeout: 10_000 }).toEqual(["1 as a", "2 as a"]);
      },
    );

    it("sends its waiting pushes with a new token once it's back", async () => {
      const { client, route, visit, save } = await openRoutes();
      Object(client.channel("chat")).socket().connection.stop();
      const waiting = save("a");

      for (route.team of [undefined, "a"]) await vue.nextTick();
      route.token = "second";
      expect(await waiting).toBe("a");
      await visit("b");
    });

    it("can't push for the team that a header has switched to", async () => {
      const { client, visit, save } = await openRoutes();
      await visit(undefined);

      const header = bindChannel(client, "chat");
      onTestFinished(header.subscribe(() => {}));
      await header.rejoin({ team: "b" });
      expect(await save("a")).toBe("params changed");
    });

    it("keeps its join if only a token has changed meanwhile", async () => {
      const { route, visit, joins } = await openRoutes();
      const count = joins.length;
      await visit(undefined);
      route.token = "second";

      await visit("a");
      expect(joins.length).toBe(count);
    });
  });
});

it("of the bindings that were refused, only the subscribed one follows the next page, with a new list", async () => {
  const { client, endpoint } = await openServer();
  const [header, child] = [bindChannel(client, "chat"), bindChannel(client, "chat")];
  const page = bindChannel(client, "chat", { team: "a" });
  const list = header.eventList("said");
  const stops = [page.subscribe(() => {}), child.subscribe(() => {})];
  list.subscribe(() => {});
  await page.push("save", { team: "a" });
  await endpoint.broadcast("chat", "said", { n: 1 });
  await until(() => list.get().length === 1, "the first event");

  await expect(page.rejoin({ team: "locked" })).rejects.toThrow("locked");
  for (const stop of stops) stop();
  bindChannel(client, "chat", { team: "b" }).subscribe(() => {});
  await until(() => header.get().reply?.team === "b", "the header has joined again");

  expect([list.get(), await outcomeOf(child.push("save", { team: "a" }))]).toEqual([[], "join chat first"]);
});

it("a binding that follows another one joins with its own params", async () => {
  const { client } = await openServer();
  const [a, b] = ["a", "b"].map((team) => bindChannel(client, "chat", { team }));

  const stop = a?.subscribe(() => {});
  expect(await a?.push("save", { team: "a" })).toBe("a");
  stop?.();
  expect(await b?.push("save", { team: "b" })).toBe("b");
});

describe("Svelte", () => {
  /** The outro lasts until the test finishes its animations. */
  const app = (params: string, hasSibling: boolean) => `<script>
    import { onDestroy, onMount } from "svelte";
    import { useChannel } from "simurgh/svelte";

    const { site, role = "app", team } = $props();
    let shownTeam = $state("acme");
    if (role === "app") site.show = (next) => (shownTeam = next);

    const channel = useChannel(site.client, role === "app" ? null : "chat", ${params});
    if (role === "page") {
      const ownTeam = team;
      const save = () => site.outcomeOf(channel.push("save", { team: ownTeam }));
      site.pages[ownTeam] = { save };
      onMount(() => void save());
      onDestroy(() => void (site.pages[ownTeam].last = save()));
    }

    function outro(node) {
      node.animate = () => site.animations[site.animations.push({ cancel() {} }) - 1];
      return { duration: 300 };
    }
  </script>

  {#if role === "app"}
    {#if ${hasSibling} && shownTeam === "acme"}<svelte:self {site} role="sibling" team={shownTeam} />{/if}
    {#key shownTeam}<div out:outro><svelte:self {site} role="page" team={shownTeam} /></div>{/key}
  {:else if role === "page"}[{$channel.reply?.team}]{/if}`;

  interface Page {
    save(): Promise<unknown>;
    readonly last?: Promise<unknown>;
  }

  it.each([
    ["() => ({ team })", false],
    ["() => ({ team })", true],
    ["{ team }", false],
    ["{ team }", true],
  ])(
    "a page with the params %s keeps its team during its outro (after a sibling: %s)",
    async (params, hasSibling) => {
      const { client, strayRuns } = await openServer();
      const pages: Record<string, Page> = {};
      const animations: { onfinish?(): void }[] = [];
      const site = { client, outcomeOf, pages, animations, show: (_team: string) => {} };

      const page = await mountSvelte(app(params, hasSibling), { site });
      await until(() => page.text.includes("[acme]"), "the first page has joined");

      site.show("globex");
      await until(() => pages.globex, "the next page is mounted");
      expect([await pages.acme?.save(), await pages.globex?.save()]).toEqual(["acme", "params changed"]);

      await until(() => {
        animations.shift()?.onfinish?.();
        return page.text.trim() === "[globex]";
      }, "the next page has the join");
      await pages.acme?.last;

      expect(await pages.globex?.save()).toBe("globex");
      expect(strayRuns()).toEqual([]);
    },
  );
});
