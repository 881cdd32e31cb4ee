/** `<Activity>` ends the effects of a component that it hides, keeps its state, and runs the effects again when it is shown. */

import {
  Activity,
  createElement,
  type ReactNode,
  StrictMode,
  useCallback,
  useEffect,
  useLayoutEffect,
  useState,
} from "react";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { type Client, connect, otherPresences, presenceList, setPresence } from "../../src/client.js";
import { channel, memoryStore, presence, socket } from "../../src/index.js";
import * as hooks from "../../src/react.js";
import { openReactPage } from "../support/browser/react-page.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const people = presence();
const historyLength = 20;
const teams = new WeakMap<object, string | undefined>();

const app = socket({
  connect: ({ params }) => ({ user: params.user ?? "" }),
  id: ({ assigns }) => `user:${assigns.user}`,
})
  .channel(
    "chat",
    channel<{ said: { n: number }; erased: { n: number } }>()
      .history("said", "erased")
      .join(z.object({ team: z.string().optional() }), (ch, { team }) => {
        teams.set(ch, team);
        ch.afterJoin(() => {
          people.track(ch, Object(ch.assigns).user, {});
          people.pushState(ch);
        });
        return { team };
      })
      .presence(z.object({ x: z.number() }))
      .on("ping", () => "pong")
      .on("team", (ch) => teams.get(ch) ?? "none"),
  )
  .channel(
    "counter",
    channel()
      .state(() => ({ count: 0 }))
      .join()
      .action("add", ({ state }) => ++state.count)
      .action("end", (room) => room.end()),
  );
type App = typeof app;
type Mode = "visible" | "hidden";
type Props = { client: Client<App>; team?: string };

const outcomeOf = (call: Promise<unknown>) => call.catch((error) => error.reason ?? error.message);

/** With `ownsClient`, the hidden part also has `useClient`. */
async function openPage(Page: (props: Props) => ReactNode, { ownsClient = false, isStrict = false } = {}) {
  const { port, endpoint } = await start({
    sockets: { "/socket": app },
    presence: people,
    store: memoryStore(),
    history: { messages: historyLength },
  });
  const url = `ws://127.0.0.1:${port}/socket`;
  const session = { user: "ada" };
  const options = { transport: WebSocket, params: () => ({ ...session }) };
  const client = connect<App>(url, options);
  const page = await openReactPage();
  onTestFinished(async () => {
    await page.close();
    client.disconnect();
  });

  const Owner = (props: Props) =>
    createElement(Page, { ...props, client: hooks.useClient<App>(url, options) });
  const render = (mode: "visible" | "hidden", props = {}) => {
    const children = createElement(ownsClient ? Owner : Page, { client, ...props });
    const activity = createElement(Activity, { mode, children });
    return page.render(isStrict ? createElement(StrictMode, null, activity) : activity);
  };
  await render("visible");
  await until(() => endpoint.stats().channels === 1, "the topic is joined");

  return {
    page,
    client,
    endpoint,
    session,
    url,
    say: (n: number) => endpoint.broadcast("chat", "said", { n }),
    shows: (text: string) => expect.poll(() => page.text, { timeout: 3_000, interval: 5 }).toBe(text),
    show: (props = {}) => render("visible", props),
    renderHidden: () => render("hidden"),
    async hide() {
      await render("hidden");
      await until(() => endpoint.stats().channels === 0, "the topic is left");
    },
  };
}

describe.each([
  ["a page", {}],
  ["a page under StrictMode", { isStrict: true }],
  ["a page with its own client", { ownsClient: true }],
])("%s that is shown again", (_name, setup) => {
  describe.each([
    ["an effect", useEffect],
    ["a layout effect", useLayoutEffect],
  ])("in %s of a child", (_effect, useThisEffect) => {
    it.each([
      ["push", "pong"],
      ["rejoin", {}],
    ])("can %s", async (method, reply) => {
      const calls: Promise<unknown>[] = [];
      function Child({ call }: { call: () => Promise<unknown> }) {
        useThisEffect(() => void calls.push(outcomeOf(call())), []);
        return null;
      }
      const { hide, show } = await openPage(({ client }) => {
        const chat = hooks.useChannel(client, "chat");
        return createElement(Child, { call: () => (method === "push" ? chat.push("ping") : chat.rejoin()) });
      }, setup);
      await Promise.all(calls.splice(0));

      await hide();
      await show();
      expect(calls.length).toBeGreaterThan(0);
      for (const call of calls) expect(await call).toEqual(reply);
    });
  });

  it.each(["at once", "after it has left"])("has each event once, if it is shown %s", async (when) => {
    const heard: number[] = [];
    const lengths: number[] = [];
    const { say, shows, hide, renderHidden, show } = await openPage(({ client }) => {
      const chat = hooks.useChannel(client, "chat", { since: "-50" });
      hooks.useEvent(chat, "said", ({ n }) => heard.push(n));
      const list = hooks.useEventList(chat, "said");
      lengths.push(list.length);
      return list.map(({ n }) => n).join();
    }, setup);
    await say(1);
    await shows("1");

    await (when === "at once" ? renderHidden() : hide());
    await say(2);
    await show();
    await say(3);

    await shows("1,2,3");
    expect(heard).toEqual([1, 2, 3]);
    expect(lengths, "the list never shrinks").toEqual(lengths.toSorted());
  });

  it("keeps the children that need a state, and catches up", async () => {
    let mounts = 0;
    function Editor() {
      return `draft ${useState(() => ++mounts)[0] > 2 ? "lost" : "kept"}`;
    }
    const { endpoint, shows, hide, renderHidden, show } = await openPage(({ client }) => {
      const { binding, state } = hooks.useChannel(client, "counter");
      const count = hooks.useSelect(binding, ({ count }) => count);
      const pending = hooks.usePendingCount(hooks.useChannel(client, "counter"));
      return state ? [`${count} ${pending} `, createElement(Editor, { key: 1 })] : "loading";
    }, setup);
    await shows("0 0 draft kept");
    mounts = 2;

    await hide();
    await renderHidden();
    await endpoint.room("counter").call("add");
    await show();
    await shows("1 0 draft kept");
  });

  it("is present again, and sees the others", async () => {
    const { url, shows, hide, show } = await openPage(({ client }) => {
      const chat = hooks.useChannel(client, "chat");
      const setPresence = hooks.useSetPresence(chat);
      useEffect(() => setPresence({ x: 1 }), [setPresence]);
      const names = hooks.usePresence(chat).map(({ key }) => key);
      return `${hooks.useConnectionStatus(client)} ${names.toSorted()} ${hooks.useOthers(chat).map(({ meta }) => meta.x)}`;
    }, setup);
    await shows("open ada ");
    await hide();

    const other = connect<App>(url, { transport: WebSocket, params: { user: "bob" } });
    onTestFinished(() => other.disconnect());
    const chat = other.channel("chat");
    const others = otherPresences(chat);
    setPresence(chat, { x: 2 });
    await chat.join();

    await show();
    await shows("open ada,bob 2");
    await until(() => others.entries[0]?.meta.x === 1, "the other page has the cursor");
  });
});

it("a presence list has no ghost after a quick rejoin", async () => {
  const { client } = await openPage(({ client }) => hooks.useChannel(client, "counter").status);
  const chat = client.channel("chat");
  const list = presenceList(chat);
  await chat.join({ team: "a" });
  await chat.rejoin({ team: "b" });
  await chat.push("ping");

  await expect.poll(() => list.entries.flatMap(({ metas }) => metas).length, { timeout: 10_000 }).toBe(1);
});

describe("a hidden listener whose channel is in a visible parent", () => {
  async function openListener(params = {}, isStrict = false) {
    const opened = await openPage(({ client }) => hooks.useChannel(client, "counter").status);
    const heard: string[] = [];
    const inParent: number[] = [];

    function Listener({ chat }: { chat: ReturnType<typeof useChat> }) {
      hooks.useEvent(chat, "said", ({ n }) => heard.push(`said ${n}`));
      hooks.useEvent(chat, "erased", ({ n }) => heard.push(`erased ${n}`));
      hooks.useHistoryNotice(chat, ({ recovered }) => recovered || heard.push("gap"));
      return null;
    }
    const useChat = () => hooks.useChannel(opened.client, "chat", params);
    function Parent({ mode }: { mode: Mode }) {
      const chat = useChat();
      hooks.useEvent(chat, "said", ({ n }) => inParent.push(n));
      return [
        chat.status,
        createElement(Activity, { key: 1, mode, children: createElement(Listener, { chat }) }),
      ];
    }
    function render(mode: Mode, parentMode: Mode = "visible") {
      const page = createElement(Activity, { mode: parentMode, children: createElement(Parent, { mode }) });
      return opened.page.render(isStrict ? createElement(StrictMode, null, page) : page);
    }
    async function say(n: number) {
      await opened.say(n);
      await until(() => inParent.includes(n), "the parent has the event");
    }
    const hears = (...events: string[]) =>
      expect.poll(() => heard, { timeout: 10_000, interval: 5 }).toEqual(events);

    await render("visible");
    await opened.shows("joined");
    return { ...opened, render, say, hears, inParent };
  }

  it.each([
    ["without since", {}, false],
    ["with since", { since: "-9" }, false],
    ["under StrictMode", { since: "-9" }, true],
  ])("gets the missed events once and in order, %s", async (_name, params, isStrict) => {
    const { endpoint, render, say, hears, inParent } = await openListener(params, isStrict);
    await render("hidden");
    await say(1);
    await endpoint.broadcast("chat", "erased", { n: 1 });
    await say(2);
    await Promise.all([render("visible"), say(3)]);
    await hears("said 1", "erased 1", "said 2", "said 3");

    await render("hidden");
    await say(4);
    await render("visible");
    await say(5);
    await hears("said 1", "erased 1", "said 2", "said 3", "said 4", "said 5");
    expect(inParent).toEqual([1, 2, 3, 4, 5]);
  });

  it("gets them if the parent was hidden later", async () => {
    const { endpoint, render, say, hears, inParent } = await openListener();
    await render("hidden");
    await say(1);
    await render("hidden", "hidden");
    await endpoint.broadcast("chat", "said", { n: 2 });

    await render("visible");
    await say(3);
    await hears("said 1", "said 2", "said 3");
    expect(inParent).toEqual([1, 2, 3]);
  });

  it("gets them if it was shown only while the client was offline", async () => {
    const { endpoint, client, render, say, hears } = await openListener();
    await render("hidden");
    await say(1);

    endpoint.disconnect("user:ada");
    await until(() => client.status !== "open", "the connection is lost");
    await render("visible");
    await render("hidden");
    await say(2);
    await render("visible");
    await hears("said 1", "said 2");
  });

  it("is told if they are no longer stored", async () => {
    const { endpoint, render, say, hears } = await openListener();
    await render("hidden");
    for (let n = 0; n < historyLength; n++) await endpoint.broadcast("chat", "erased", { n });
    await say(1);

    await render("visible");
    await hears("gap", ...Array.from({ length: historyLength - 1 }, (_, n) => `erased ${n + 1}`), "said 1");
  });

  it("lets the topic be left", async () => {
    const { endpoint, render, say } = await openListener();
    await render("hidden");
    await say(1);
    await render("visible");

    await render("visible", "hidden");
    await until(() => endpoint.stats().channels === 0, "the topics are left");
  });
});

describe("a hidden component", () => {
  it("makes the browser ask before it leaves, until the push is sent", async () => {
    const window = new EventTarget();
    vi.stubGlobal("addEventListener", window.addEventListener.bind(window));
    vi.stubGlobal("removeEventListener", window.removeEventListener.bind(window));
    onTestFinished(() => void vi.unstubAllGlobals());
    const asks = () => !window.dispatchEvent(new Event("beforeunload", { cancelable: true }));

    let push = (): Promise<unknown> => Promise.reject(new Error("not rendered"));
    const { hide } = await openPage(({ client }) => {
      const chat = hooks.useChannel(client, "chat");
      push = () => chat.push("ping");
      return null;
    });
    await hide();

    const reply = push();
    expect(asks()).toBe(true);
    expect([await reply, asks()]).toEqual(["pong", false]);
  });

  it("can push, misses no event because of that, and can't push after its unmount", async () => {
    const heard: number[] = [];
    let push = (): Promise<unknown> => Promise.reject(new Error("not rendered"));
    const { page, endpoint, say, hide, show } = await openPage(({ client }) => {
      const chat = hooks.useChannel(client, "chat", { since: "" });
      hooks.useEvent(chat, "said", ({ n }) => heard.push(n));
      push = () => outcomeOf(chat.push("ping"));
      return null;
    });
    await say(1);
    await until(() => heard.length === 1, "the first event");

    await hide();
    await say(2);
    expect(await push()).toBe("pong");
    await until(() => endpoint.stats().channels === 0, "the topic is left again");
    await show();
    await until(() => heard.length === 2, "the missed event");
    expect(heard).toEqual([1, 2]);

    await hide();
    await page.render(undefined);
    expect(await push()).toBe("join chat first");
  });

  it.each(["the user has", "its params have"])("starts afresh if %s changed", async (change) => {
    const texts: string[] = [];
    const { client, session, say, shows, hide, show } = await openPage(({ client, team = "a" }) => {
      const chat = hooks.useChannel(client, "chat", { team, since: "" });
      texts.push(`${chat.reply?.team} ${hooks.useEventList(chat, "said").map(({ n }) => n)}`);
      return texts.at(-1);
    });
    await shows("a ");
    await say(1);
    await shows("a 1");
    await hide();

    const team = change === "the user has" ? "a" : "b";
    if (change === "the user has") {
      session.user = "bob";
      await client.renewToken();
    }
    await show({ team });
    expect(texts.at(-1)).not.toBe("a 1");
    await shows(`${team} `);
    await say(2);
    await shows(`${team} 2`);
  });

  it("keeps its position through a rejoin", async () => {
    const heard: number[] = [];
    let rejoin = (): Promise<unknown> => Promise.reject(new Error("not rendered"));
    const { endpoint, say, hide, show } = await openPage(({ client }) => {
      const chat = hooks.useChannel(client, "chat");
      hooks.useEvent(chat, "said", ({ n }) => heard.push(n));
      rejoin = chat.rejoin;
      return null;
    });
    await rejoin();
    await say(1);
    await until(() => heard.length === 1, "the first event");

    await hide();
    await say(2);
    await rejoin();
    await until(() => endpoint.stats().channels === 0, "the topic is left again");
    await say(3);
    await show();
    await until(() => heard.includes(3), "the last event");
    expect(heard).toEqual([1, 2, 3]);
  });

  it("settles its calls if its own client is unmounted", async () => {
    let call = (): Promise<unknown>[] => [];
    const { page, hide } = await openPage(
      ({ client }) => {
        const chat = hooks.useChannel(client, "chat");
        call = () => [chat.push("ping"), chat.rejoin()];
        return null;
      },
      { ownsClient: true },
    );
    await hide();

    const settled = Promise.allSettled(call());
    await page.render(undefined);
    expect((await settled).map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  });

  it("stays in a room that had ended before", async () => {
    let add = (): Promise<unknown> => Promise.reject(new Error("not rendered"));
    const { endpoint, shows, hide, show } = await openPage(({ client }) => {
      const counter = hooks.useChannel(client, "counter");
      add = () => outcomeOf(counter.push("add"));
      return `${counter.hasEnded} ${counter.state?.count}`;
    });
    await add();
    await endpoint.room("counter").call("end");
    await shows("true 1");

    await hide();
    expect(await add()).toBe("room ended");
    await show();
    expect(await add()).toBe("room ended");
    await shows("true 1");
  });

  it("joins the next room if its own has ended, without the pushes for the one before", async () => {
    let add = (): Promise<unknown> => Promise.reject(new Error("not rendered"));
    const { endpoint, shows, hide, show } = await openPage(({ client }) => {
      const counter = hooks.useChannel(client, "counter");
      add = () => outcomeOf(counter.push("add"));
      return `${counter.status} ${counter.state?.count}`;
    });
    await add();
    await hide();
    await endpoint.room("counter").call("end");

    expect(await add()).toBe("room ended");
    await show();
    await shows("joined 0");
    expect(await add()).toBe(1);
  });
});

describe("pages of two teams, whose children use the topic without params", () => {
  async function openTeams() {
    const askTeam: Record<string, () => Promise<unknown>> = {};
    function Child({ client, team = "" }: Props) {
      const chat = hooks.useChannel(client, "chat");
      askTeam[team] = () => outcomeOf(chat.push("team"));
      return `${team}:${chat.reply?.team} `;
    }
    function Team({ client, team = "a" }: Props) {
      hooks.useChannel(client, "chat", { team });
      return createElement(Child, { client, team });
    }

    const opened = await openPage(({ client }) => hooks.useChannel(client, "counter").status);
    const visit = (shown: string, visited: string[]) =>
      opened.page.render(
        visited.map((team) => {
          const children = createElement(Team, { client: opened.client, team });
          return createElement(Activity, {
            key: team,
            mode: team === shown ? "visible" : "hidden",
            children,
          });
        }),
      );
    await visit("a", ["a"]);
    await opened.shows("a:a ");
    return { askTeam, visit };
  }

  it("push for their own team while hidden, and when shown before the reply", async () => {
    const { askTeam, visit } = await openTeams();
    await visit("none", ["a"]);
    expect(await askTeam.a?.()).toBe("a");

    const pending = askTeam.a?.();
    await visit("a", ["a"]);
    expect(await pending).toBe("a");
  });

  it("never push for the other team", async () => {
    const { askTeam, visit } = await openTeams();
    await visit("b", ["a", "b"]);
    expect([await askTeam.b?.(), await askTeam.a?.()]).toEqual(["b", "params changed"]);

    await visit("a", ["a", "b"]);
    expect([await askTeam.a?.(), await askTeam.b?.()]).toEqual(["a", "params changed"]);
  });
});

it("a layout effect's push survives until the first subscription, which React makes in a later turn", async () => {
  const calls: Promise<unknown>[] = [];
  let open = (_isOpen: boolean) => {};
  function Child({ client, call }: Props & { call: () => Promise<unknown> }) {
    hooks.useChannel(client, "counter");
    useLayoutEffect(() => void calls.push(outcomeOf(call())), [call]);
    return null;
  }
  function Counter({ client }: Props) {
    const { push } = hooks.useChannel(client, "counter", { team: "a" } as never);
    return createElement(Child, { client, call: useCallback(() => push("add"), [push]) });
  }
  await openPage(({ client }) => {
    hooks.useChannel(client, "chat");
    const [isOpen, setOpen] = useState(false);
    open = setOpen;
    return isOpen && createElement(Counter, { client });
  });

  // Outside of `act`, which would run all effects in one turn.
  open(true);
  await until(() => calls.length > 0, "the push");
  expect(await calls[0]).toBe(1);
});

describe("a hidden component beside others", () => {
  const [a, b] = [{ team: "a" }, { team: "b" }];

  async function openMembers() {
    const opened = await openPage(({ client }) => hooks.useChannel(client, "chat", a).status);
    const channels: Record<string, { push(event: string): Promise<unknown>; rejoin(): Promise<unknown> }> =
      {};
    function Member({ name, topic, params }: { name: string; topic: string; params: unknown }) {
      channels[name] = hooks.useChannel(opened.client, topic as "chat", params as never);
      return null;
    }
    const member = (name: string, params?: unknown, topic = "chat") =>
      createElement(Member, { key: name, name, topic, params });
    const render = (mode: "visible" | "hidden", inside: ReactNode[], outside: ReactNode[] = []) =>
      opened.page.render([createElement(Activity, { key: "page", mode, children: inside }), ...outside]);
    const call = (name: string, event = "team") =>
      outcomeOf(channels[name]?.push(event) ?? Promise.resolve());

    await opened.renderHidden();
    return { ...opened, channels, member, render, call };
  }

  it("doesn't bring back the params of a component that is gone", async () => {
    const { member, render, call } = await openMembers();
    await render("visible", [member("header"), member("old", a)]);
    expect(await call("header")).toBe("a");
    await render("hidden", [member("header"), member("old", a)]);

    await render("visible", [member("header"), member("new", b)]);
    expect(await call("new")).toBe("b");
  });

  it("borrows the params of a component that has replaced the first one", async () => {
    const { member, render, call } = await openMembers();
    await render("visible", [member("header"), member("old", a)]);
    await render("visible", [member("header"), member("new", a)]);
    await call("header");

    await render("hidden", [member("header"), member("new", a)]);
    expect([await call("header"), await call("header")]).toEqual(["a", "a"]);
  });

  it.each(["the same user", "another user"])(
    "doesn't push without the page's params, once they have changed for %s",
    async (who) => {
      const { client, session, member, render, call } = await openMembers();
      await render("visible", [member("header"), member("page", a)]);
      await call("header");
      await render("hidden", [member("header"), member("page", a)]);

      if (who === "another user") {
        session.user = "bob";
        await client.renewToken();
        await until(() => client.status === "open", "the new connection");
      }
      await render("hidden", [member("header"), member("page", b)]);
      expect(await call("header")).toBe(
        who === "another user" ? "another user has signed in" : "params changed",
      );
    },
  );

  it.each([
    ["ada", "during", "a"],
    ["ada", "after", "a"],
    ["bob", "during", "another user has signed in"],
    ["bob", "after", "another user has signed in"],
  ])("pushes only for its own user: %s, %s the sign-in", async (user, when, outcome) => {
    const { client, session, member, render, call } = await openMembers();
    await render("visible", [member("page")], [member("layout", a)]);
    await call("page");
    await render("hidden", [member("page")], [member("layout", a)]);

    session.user = user;
    const signedIn = client.renewToken();
    if (when === "after") await signedIn.then(() => call("layout"));
    expect(await call("page")).toBe(outcome);

    await render("visible", [member("page")], [member("layout", a)]);
    expect(await call("page")).toBe("a");
  });

  it.each([
    ["a visible one without params", undefined, a],
    ["a visible one with params", a, undefined],
  ])("neither moves %s, nor shares its join", async (_name, visible, hidden) => {
    const { member, render, call } = await openMembers();
    await render("visible", [member("hidden", hidden)]);
    await call("hidden");
    await render("hidden", [member("hidden", hidden)], [member("visible", visible)]);

    expect([await call("hidden"), await call("visible")]).toEqual([
      "params changed",
      visible?.team ?? "none",
    ]);
  });

  it("is told why its push has ended, if another hidden one needs the topic", async () => {
    const { member, render, call } = await openMembers();
    await render("visible", [member("a", a)]);
    await call("a");
    await render("hidden", [member("a", a), member("b", b)]);

    const first = call("a");
    await Promise.resolve();
    expect([await call("b"), await first]).toEqual(["b", "params changed"]);
  });

  it("neither moves a visible one to its team, nor pushes for that one's team after a sign-in", async () => {
    const { client, session, channels, member, render, call } = await openMembers();
    await render("visible", [member("hidden", a)]);
    await call("hidden");
    await render("hidden", [member("hidden", a)], [member("visible", b)]);

    await expect(channels.hidden?.rejoin()).rejects.toThrow("params changed");
    expect(await call("visible")).toBe("b");

    session.user = "bob";
    await client.renewToken();
    expect([await call("visible"), await call("hidden")]).toEqual(["b", "another user has signed in"]);
  });

  it("doesn't push into the next room, which a visible one has joined", async () => {
    const { endpoint, member, render, call } = await openMembers();
    const counter = (name: string) => member(name, undefined, "counter");
    await render("visible", [counter("hidden")]);
    await call("hidden", "add");
    await render("hidden", [counter("hidden")]);
    await endpoint.room("counter").call("end");

    await render("hidden", [counter("hidden")], [counter("visible")]);
    expect([await call("visible", "add"), await call("hidden", "add")]).toEqual([1, "room ended"]);
  });

  it("joins again after its params function has thrown in a push", async () => {
    const { member, render, call } = await openMembers();
    let team: object | undefined = a;
    const page = [member("page", () => team ?? JSON.parse("{"))];
    await render("visible", page);
    await call("page");
    await render("hidden", page);

    team = undefined;
    expect(() => call("page")).toThrow(SyntaxError);
    team = a;
    await render("visible", page);
    expect(await call("page")).toBe("a");
  });
});
