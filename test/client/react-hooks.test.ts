import { createElement, Fragment, type ReactNode, StrictMode, useEffect } from "react";
import { afterEach, describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { type Client, connect } from "../../src/client.js";
import { channel, type Endpoint, error, presence, socket } from "../../src/index.js";
import { useChannel, useConnectionStatus, useEvent, useEventList, usePresence } from "../../src/react.js";
import { openReactPage, type ReactPage } from "../support/browser/react-page.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { slowTest } from "../support/rounds.js";
import { until } from "../support/wait.js";

const people = presence<{ color: string }>();
const joins: string[] = [];

const room = channel<{ said: { body: string; at: Date } }>()
  .join(z.object({ color: z.string().default("grey") }), (ch, { color }) => {
    joins.push(`${ch.topic} ${color}`);
    if (ch.topic === "room:secret") return error({ reason: "unauthorized" });
    ch.afterJoin(() => {
      people.track(ch, "Ada", { color });
      people.pushState(ch);
    });
    return { color };
  })
  .on("say", z.object({ body: z.string() }), (ch, { body }) => {
    ch.broadcast("said", { body, at: new Date(0) });
  });
const news = channel<{ story: { n: number } }>()
  .history("story")
  .join(() => {});
const app = socket({ id: () => "reader" })
  .channel("room:*", room)
  .channel("news:*", news);
type App = typeof app;
type AppClient = Client<App>;

describe("the React hooks", () => {
  const start = useEndpoints();
  const open: { client: AppClient; page: ReactPage }[] = [];
  afterEach(async () => {
    joins.length = 0;
    for (const { client, page } of open.splice(0)) {
      await page.close();
      client.disconnect();
    }
  });

  async function openPage(): Promise<{ client: AppClient; page: ReactPage; endpoint: Endpoint }> {
    const mount = { socket: app, limits: { channelsMax: 1_000 } };
    const { port, endpoint } = await start({
      sockets: { "/socket": mount },
      presence: people,
      history: { messages: 5 },
    });
    const client = connect<App>(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
    const page = await openReactPage();
    open.push({ client, page });
    return { client, page, endpoint };
  }

  /** Renders the values of the hooks, and appends each event to `messages`. */
  function Lobby({
    client,
    messages = [],
    color = "blue",
  }: {
    client: AppClient;
    messages?: string[];
    color?: string;
  }): ReactNode {
    const lobby = useChannel(client, "room:lobby", { color });
    const present = usePresence<{ color: string }>(lobby);
    const status = useConnectionStatus(client);
    useEvent(lobby, "said", ({ body, at }) => messages.push(`${body} ${at}`));
    const { push, reply } = lobby;
    useEffect(() => {
      if (reply) push("say", { body: reply.color });
    }, [push, reply]);
    const colors = present.map(({ key, metas }) => `${key}: ${metas.map(({ color }) => color)}`);
    return `${status} ${lobby.status} ${reply?.color} [${colors}]`;
  }

  it("return the channel, its events, its presences and the status of the connection", async () => {
    const { client, page } = await openPage();
    const messages: string[] = [];
    await page.render(createElement(Lobby, { client, messages }));
    await until(
      () => page.text === "open joined blue [Ada: blue]" && messages.length > 0,
      "the component shows the room",
    );
    expect(messages).toEqual(["blue 1970-01-01T00:00:00.000Z"]);
  });

  it("share one join with the params of the first component, also under StrictMode", async () => {
    const { client, page, endpoint } = await openPage();
    const messages: string[][] = [[], []];
    const lobbies = messages.map((own, key) =>
      createElement(Lobby, { client, messages: own, key, color: key === 0 ? "blue" : "red" }),
    );
    await page.render(createElement(StrictMode, null, lobbies));
    const text = "open joined blue [Ada: blue]";
    await until(
      () => page.text === text + text && messages.every(({ length }) => length > 0),
      "both components show the room",
    );
    expect(joins).toEqual(["room:lobby blue"]);
    expect(endpoint.stats().channels).toBe(1);
  });

  it("leave a topic some time after its last component was removed, and can join it again", async () => {
    const { client, page, endpoint } = await openPage();
    const lobbies = [1, 2].map((key) => createElement(Lobby, { client, key }));
    await page.render(lobbies);
    await until(() => endpoint.stats().channels === 1, "the topic is joined");
    await page.render(lobbies.slice(1));
    await page.render(null);
    await page.render(lobbies);
    expect(joins).toEqual(["room:lobby blue"]);
    await page.render(null);
    await until(() => endpoint.stats().channels === 0, "the topic is left");
    await page.render(lobbies);
    await until(() => joins.length === 2, "the topic is joined again");
  });

  it("join again with the latest params", async () => {
    const { client, page, endpoint } = await openPage();
    await page.render(createElement(Lobby, { client }));
    await until(() => joins.length === 1, "the topic is joined");
    await page.render(createElement(Lobby, { client, color: "red" }));
    endpoint.disconnect("reader");
    await until(() => joins.length === 2, "the topic is joined again");
    expect(joins).toEqual(["room:lobby blue", "room:lobby red"]);
  });

  it("return the reason of a refused join", async () => {
    const { client, page } = await openPage();
    const Secret = () => {
      const { status, error } = useChannel(client, "room:secret");
      return `${status}: ${error?.reason}`;
    };
    await page.render(createElement(Secret));
    await until(() => page.text === "closed: unauthorized", "the component shows the reason");
  });

  slowTest("leave all 200 topics after their components are removed", async () => {
    const { client, page, endpoint } = await openPage();
    const Any = ({ topic }: { topic: `room:${string}` }) => {
      const any = useChannel(client, topic);
      useEvent(any, "said", () => {});
      usePresence(any);
      return null;
    };
    for (let from = 0; from < 200; from += 50) {
      const some = Array.from({ length: 50 }, (_, i) =>
        createElement(Any, { topic: `room:${from + i}`, key: i }),
      );
      await page.render(createElement(StrictMode, null, createElement(Fragment, null, some)));
      // The next render releases these topics, and a topic that is left before there is a connection is never joined.
      await until(() => joins.length === from + 50, "the rendered topics are joined");
    }
    expect(new Set(joins).size).toBe(200);
    await page.render(null);
    await until(() => endpoint.stats().channels === 0, "all topics are left");
  });

  it("send pushes of first effects after the join, also those of a child", async () => {
    const { client, page } = await openPage();
    const answers: unknown[] = [];
    type Lobby = ReturnType<typeof useLobby>;
    const useLobby = () => useChannel(client, "room:lobby", { color: "blue" });
    const Child = ({ lobby: { push } }: { lobby: Lobby }) => {
      useEffect(() => void push("say", { body: "first" }).then((reply) => answers.push(reply)), [push]);
      return null;
    };
    const Parent = () => {
      const lobby = useLobby();
      const said = useEventList(lobby, "said");
      return [createElement(Child, { lobby, key: 1 }), said.map(({ body }) => body).join()];
    };
    await page.render(createElement(Parent));
    await until(() => page.text === "first", "the page shows the message");
    expect(answers).toEqual([undefined]);
    expect(joins).toEqual(["room:lobby blue"]);
  });

  it("keep the page when the server refuses a join, or a component is removed during one", async () => {
    const { client, page } = await openPage();
    const rejections: unknown[] = [];
    const note = (reason: unknown) => rejections.push(reason);
    process.on("unhandledRejection", note);
    const Any = ({ topic }: { topic: "room:secret" | "room:lobby" }) => {
      const { status, push } = useChannel(client, topic);
      useEffect(() => void push("say", { body: "hello" }), [push]);
      return status;
    };
    await page.render(createElement(Any, { topic: "room:lobby" }));
    await page.render(createElement(Any, { topic: "room:secret" }));
    await until(() => page.text === "closed", "the page shows that the join was refused");
    await page.render(null);
    await until(() => client.status === "open", "the client is connected");
    process.off("unhandledRejection", note);
    expect(rejections).toEqual([]);
  });

  describe("useEventList", () => {
    const Stories = ({ client, max }: { client: AppClient; max?: number }) => {
      const stories = useEventList(useChannel(client, "news:world", { since: "-3" }), "story", max);
      return `[${stories.map(({ n }) => n)}]`;
    };

    it("has no gaps after a lost connection", async () => {
      const { client, page, endpoint } = await openPage();
      const publish = (...numbers: number[]) => {
        for (const n of numbers) endpoint.broadcast("news:world", "story", { n });
      };
      publish(1, 2, 3, 4);
      await page.render(createElement(StrictMode, null, createElement(Stories, { client })));
      await until(() => page.text === "[2,3,4]", "the page shows the latest events");
      publish(5);
      await until(() => page.text === "[2,3,4,5]", "the page shows a new event");
      endpoint.disconnect("reader");
      publish(6, 7);
      await until(() => page.text === "[2,3,4,5,6,7]", "the page shows the events that it missed");
      endpoint.disconnect("reader");
      publish(8, 9, 10, 11, 12, 13);
      await until(() => page.text === "[11,12,13]", "the list starts again, because event 8 is not kept");
    });

    it("has only the latest events above its maximum", async () => {
      const { client, page, endpoint } = await openPage();
      for (const n of [1, 2, 3]) endpoint.broadcast("news:world", "story", { n });
      await page.render(createElement(Stories, { client, max: 2 }));
      await until(() => page.text === "[2,3]", "the page shows two events");
    });

    it("keeps the new events of a component that is mounted later, also after a lost connection", async () => {
      const { client, page, endpoint } = await openPage();
      const Live = () => `[${useEventList(useChannel(client, "news:world"), "story").map(({ n }) => n)}]`;
      await page.render([createElement(Live, { key: 1 })]);
      await until(() => endpoint.stats().channels === 1, "the first component has joined");
      endpoint.broadcast("news:world", "story", { n: 1 });
      await until(() => page.text === "[1]", "the first component shows the event");
      await page.render([createElement(Live, { key: 1 }), createElement(Live, { key: 2 })]);
      endpoint.broadcast("news:world", "story", { n: 2 });
      await until(() => page.text === "[1,2][2]", "both show a new event");
      endpoint.disconnect("reader");
      endpoint.broadcast("news:world", "story", { n: 3 });
      await until(() => page.text.endsWith("3]"), "the page shows the event that it missed");
      expect(page.text).toBe("[1,2,3][2,3]");
    });

    it("has the same events in components that are mounted later", async () => {
      const { client, page, endpoint } = await openPage();
      for (const n of [1, 2, 3, 4]) endpoint.broadcast("news:world", "story", { n });
      const list = (key: number) => createElement(Stories, { client, key });
      await page.render([list(1)]);
      await until(() => page.text === "[2,3,4]", "the page shows the latest events");
      await page.render([list(1), list(2)]);
      await until(() => page.text === "[2,3,4][2,3,4]", "another component shows them, too");
      await page.render(null);
      await page.render([list(3)]);
      await until(() => page.text === "[2,3,4]", "a component that returns shows them, too");
    });
  });
});
