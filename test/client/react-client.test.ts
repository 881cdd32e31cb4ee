import { createElement, type ReactNode, StrictMode } from "react";
import { renderToString } from "react-dom/server";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type Client, connect } from "../../src/client.js";
import { channel, createEndpoint, error, socket, type TokenVerifier } from "../../src/index.js";
import { useChannel, useClient, useConnectionError, useEventList } from "../../src/react.js";
import { silentLogger } from "../../src/system/logger.js";
import { connect as connectTestClient, takeErrors, webSocketTo } from "../../src/testing/index.js";
import { openReactPage } from "../support/browser/react-page.js";
import { nextStatus } from "../support/clients/next-status.js";
import { lasting } from "../support/lasting.js";
import { until } from "../support/wait.js";

const tokens: string[] = [];
const verifier: TokenVerifier = {
  verify(token) {
    tokens.push(token);
    const [subject] = token.split("-");
    return { ok: true, token: { subject, issuedAtS: Date.now() / 1_000, claims: {} } };
  },
};

const chat = channel<{ said: { body: string }; typed: object }, { user: string }>()
  .history("said", "typed")
  .join((ch) => (ch.topic === "chat:secret" ? error({ reason: "no" }) : { user: ch.assigns.user }))
  .on("crash", () => {
    throw new Error("a bug");
  });
const app = socket({
  auth: { verifier },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
  id: () => "all",
})
  .channel("chat:*", chat)
  .channel(
    "plain",
    channel<{ said: { body: string } }>().join(() => {}),
  );
type App = typeof app;

async function setUp() {
  tokens.length = 0;
  const endpoint = createEndpoint({ sockets: { "/socket": app }, logger: silentLogger });
  const page = await openReactPage();
  onTestFinished(async () => {
    await page.close();
    await endpoint.stop();
  });
  return { endpoint, page, transport: webSocketTo(endpoint) };
}

describe("useClient", () => {
  type Props = { token: string | null; transport: ReturnType<typeof webSocketTo>; clients?: Client<App>[] };

  function Page({ token, transport, clients }: Props): ReactNode {
    const client = useClient<App>("ws://localhost/socket", { token: async () => token, transport });
    clients?.push(client);

    const { reply, status } = useChannel(client, "chat:1");
    return useConnectionError(client)?.isRefused ? "sign in" : `${status} ${reply?.user}`;
  }
  const strict = (props: Props & { key?: string }) =>
    createElement(StrictMode, null, createElement(Page, props));

  it("has one connection under StrictMode, with the token of the latest render", async () => {
    const { endpoint, page, transport } = await setUp();
    await page.render(strict({ token: "ada-1", transport }));
    await until(() => page.text === "joined ada", "the join");

    await page.render(strict({ token: "ada-2", transport }));
    endpoint.disconnect("all");
    await until(() => endpoint.stats().joins_total === 2 && page.text === "joined ada", "the second join");
    expect(tokens).toEqual(["ada-1", "ada-2"]);
  });

  it("gives each user a new client, and a late push does not bring the old one back", async () => {
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const { endpoint, page, transport } = await setUp();
    const clients: Client<App>[] = [];

    await page.render(strict({ key: "ada", token: "ada-1", transport, clients }));
    await until(() => page.text === "joined ada", "the join of Ada");

    await page.render(strict({ key: "nobody", token: null, transport }));
    await until(() => page.text === "sign in" && endpoint.stats().connections === 0, "the refusal");

    await page.render(strict({ key: "omar", token: "omar-1", transport }));
    for (const client of clients) void client.channel("chat:2").join();
    await until(() => page.text === "joined omar", "the join of Omar");
    await lasting(100);
    expect(tokens).toEqual(["ada-1", "omar-1"]);
  });

  it("does not connect on the server", async () => {
    const { transport } = await setUp();
    expect(renderToString(createElement(Page, { token: "ada-1", transport }))).toBe("joining undefined");

    await lasting(100);
    expect(tokens).toEqual([]);
  });
});

describe("an event list", () => {
  async function listsOf(topic: "chat:1", events: readonly "said"[]) {
    const { endpoint, page, transport } = await setUp();
    await connectTestClient(endpoint, { token: "ada" });
    for (const event of events) endpoint.broadcast(topic, event, { body: "hello" });

    const client = connect<App>("ws://localhost/socket", { token: () => "ada", transport });
    onTestFinished(() => client.disconnect());

    const shown = { first: new Set<string>(), later: new Set<string>() };
    function List({ texts }: { texts: Set<string> }): ReactNode {
      const params = topic.startsWith("chat:") ? { since: "-50" } : {};
      const list = useEventList(useChannel(client, topic, params), "said");
      texts.add(list.isLoading ? "loading" : list.length > 0 ? "messages" : "empty");
      return null;
    }

    const lists = Object.entries(shown).map(([key, texts]) => createElement(List, { key, texts }));
    await page.render(lists.slice(0, 1));
    await until(() => shown.first.size > 1, "the first list");
    await page.render(lists);
    await until(() => shown.later.size > 1, "the list that mounts later");

    await lasting(50);
    return [[...shown.first], [...shown.later]];
  }

  it.each([
    ["chat:1", ["said"], "messages"],
    ["chat:1", ["typed", "typed", "said"], "messages"],
    ["chat:1", ["typed"], "empty"],
    ["chat:1", [], "empty"],
    ["chat:secret", [], "empty"],
    ["plain", [], "empty"],
  ])("of %s with the history %j is loading, and then has: %s", async (topic, events, expected) => {
    // The types of one row stand for all.
    const lists = await listsOf(topic as "chat:1", events as "said"[]);

    expect(lists).toEqual([
      ["loading", expected],
      ["loading", expected],
    ]);
  });
});

describe("a component without a port", () => {
  it("leaves the errors of callbacks to takeErrors", async () => {
    const { endpoint, transport } = await setUp();
    const client = connect<App>("ws://localhost/socket", { token: () => "ada", transport });
    onTestFinished(() => client.disconnect());

    const handle = client.channel("chat:1");
    await handle.join();
    void handle.push("crash");
    await nextStatus(handle, "errored");
    expect(await takeErrors(endpoint)).toEqual([new Error("a bug")]);
  });

  it("prints at once why it cannot connect", async () => {
    const consoleError = vi.spyOn(console, "error").mockImplementation(() => {});
    onTestFinished(() => consoleError.mockRestore());
    const { transport } = await setUp();
    const client = connect<App>("ws://localhost/sockets", { transport });
    onTestFinished(() => client.disconnect());

    const [, cause] = await until(() => consoleError.mock.calls[0], "the message");
    expect(String(cause)).toContain("no WebSocket at /sockets");
  });

  it("is told that a test client is not its client", async () => {
    const { endpoint } = await setUp();
    const client = await connectTestClient(endpoint, { token: "ada" });

    // @ts-expect-error: JavaScript has no such check.
    const Wrong = () => useChannel(client, "chat:1").status;
    expect(() => renderToString(createElement(Wrong))).toThrow("webSocketTo(endpoint)");
  });
});
