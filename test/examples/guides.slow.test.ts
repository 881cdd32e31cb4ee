/** Runs the guides' examples that a second node, a reconnect or a second mount could break, as they are printed. */
import { createElement, type FunctionComponent, StrictMode } from "react";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { presenceList } from "../../src/client.js";
import type { Endpoint } from "../../src/index.js";
import { openReactPage } from "../support/browser/react-page.js";
import { codeBlocks } from "../support/manual/code-blocks.js";
import { connect } from "../support/manual/recipe-client.js";
import { RecipeCluster } from "../support/manual/recipe-cluster.js";
import { Relay } from "../support/relay.js";
import { deferred, until } from "../support/wait.js";

const eventually = <Value>(read: () => Value) => expect.poll(read, { timeout: 15_000, interval: 20 });

/** The code of the first block on a page that contains `part`. */
function blockWith(page: string, part: string): string {
  const block = codeBlocks(`docs/${page}.md`).find(({ text }) => text.includes(part));
  return block?.text ?? expect.fail(`no block of ${page} contains ${part}`);
}

/** Starts `server.ts` on three nodes. Clients reach them through a relay, which can take the clients offline. */
async function start(page: string, files: Readonly<Record<string, string>>) {
  const endpoints: Endpoint[] = [];
  vi.stubGlobal("endpoints", endpoints);
  const server = `${files["server.ts"]}\nendpoints.push(endpoint);`;
  const cluster = await RecipeCluster.start(`../${page}`, "server.ts", { ...files, "server.ts": server });
  const relay = await Relay.start(new URL(cluster.url).host);

  return {
    cluster,
    relay,
    endpoint: await until(() => endpoints[2], "the last node has started"),
    connectAs: (name: string) => connect(`ws://${relay.address}/socket`, { params: { name } }),
  };
}

async function openPage() {
  const page = await openReactPage();
  onTestFinished(() => page.close());
  return page;
}

const inStrictMode = <Props extends object>(component: FunctionComponent<Props>, props?: Props) =>
  createElement(StrictMode, null, createElement(component, props));

describe("the examples of the guides, on three nodes", () => {
  afterEach(() => {
    vi.unstubAllGlobals();
  });

  it("handleMetas tells the lobby once that a chat is empty", async () => {
    const { connectAs } = await start("reference/presence", {
      "server.ts": `${blockWith("reference/presence", "handleMetas(")}
        import { channel, createEndpoint, socket } from "simurgh";
        const chat = channel().join((ch) => ch.afterJoin(() => void people.track(ch, "ann", { device: "phone" })));
        const lobby = channel().join().on("list", () => people.list("chat:1")).on("ping", (ch) => ch.broadcast("pong", {}));
        const app = socket().channel("chat:*", chat).channel("lobby", lobby);
        const endpoint = createEndpoint({ sockets: { "/socket": app }, presence: people });
        await endpoint.listen(4000);`,
    });
    // One lobby on each node.
    const lobbies = [];
    for (const name of ["Ada", "Bob", "Cy"]) {
      const lobby = { channel: connectAs(name).channel("lobby"), empty: vi.fn(), pong: vi.fn() };
      lobby.channel.on("chat_empty", lobby.empty);
      lobby.channel.on("pong", lobby.pong);
      await lobby.channel.join();
      lobbies.push(lobby);
    }

    const chat = connectAs("Ann").channel("chat:1");
    await chat.join();
    for (const { channel } of lobbies) await eventually(() => channel.push("list")).toHaveProperty("ann");
    chat.leave();
    for (const { channel } of lobbies) await eventually(() => channel.push("list")).toEqual({});

    // A node's pong follows all of its earlier broadcasts.
    for (const { channel } of lobbies) await channel.push("ping");
    for (const { empty, pong } of lobbies) {
      await eventually(() => pong.mock.calls.length).toBe(3);
      expect(empty.mock.calls).toEqual([[{ topic: "chat:1" }]]);
    }
  });

  it("a block applies to all of the user's tabs, even after a reconnect", async () => {
    const blocks = new Map<string, string[]>();
    const readBlocked = vi.fn(async (user: string) => blocks.get(user) ?? []);
    vi.stubGlobal("readBlocked", readBlocked);
    vi.stubGlobal("saveBlocked", async (user: string, name: string) => blocks.set(user, [name]));
    const { endpoint, relay, connectAs } = await start("channels", {
      "server.ts": [
        blockWith("channels", "type Events"),
        blockWith("channels", ".intercept("),
        blockWith("channels", "const app").replace('"chat:*", chat', '"chat:*", filtered'),
      ].join("\n"),
    });
    const [phone, laptop] = [connectAs("Ada").channel("chat:1"), connectAs("Ada").channel("chat:1")];
    const heard = [phone, laptop].map((tab) => {
      const said = vi.fn();
      tab.on("said", said);
      return said;
    });
    await Promise.all([phone.join(), laptop.join()]);

    async function expectBlocked(body: string) {
      for (const from of ["Troll", "Bob"]) endpoint.broadcast("chat:1", "said", { from, body });

      for (const said of heard) {
        await eventually(() => said.mock.lastCall).toEqual([{ from: "Bob", body }]);
        expect(said).not.toHaveBeenCalledWith({ from: "Troll", body });
      }
    }

    await phone.push("block", { name: "Troll" });
    await until(() => readBlocked.mock.calls.length === 4, "both tabs have read the list again");
    await expectBlocked("before");

    relay.cut();
    await until(() => readBlocked.mock.calls.length === 6, "both tabs are joining again");
    await until(() => phone.status === "joined" && laptop.status === "joined", "both tabs have joined");
    await expectBlocked("after");
  });

  it("a status survives a reconnect", async () => {
    const server = blockWith("presence", "people.track(")
      .replace(/^\}\);\n(?=\nconst app)/m, () => `})${blockWith("presence", "set_status")};\n`)
      .replace(/await (createEndpoint.*)\.listen/, "const endpoint = $1;\nawait endpoint.listen");
    const { cluster, relay, connectAs } = await start("presence", {
      "server.ts": server,
      "tab.ts": `export async function goAway(lobby) {
        ${blockWith("presence", "let status")}
        status = "away";
        await lobby.push("set_status", { status });
      }`,
    });
    const lobby = connectAs("Ada").channel("chat:lobby");
    const people = presenceList<{ status: string; phx_ref: string }>(lobby);
    const metas = () => people.entries.flatMap((entry) => entry.metas);

    const { goAway } = await cluster.load<{ goAway(lobby: object): Promise<void> }>("tab.ts");
    await goAway(lobby);
    await eventually(metas).toMatchObject([{ status: "away" }]);
    const oldRef = metas()[0]?.phx_ref;

    relay.cut();
    await eventually(() => metas().filter(({ phx_ref }) => phx_ref !== oldRef)).toMatchObject([
      { status: "away" },
    ]);
  });

  it("useEvent notifies of new messages only, however often it's mounted", async () => {
    const notified: string[] = [];
    vi.stubGlobal(
      "Notification",
      class {
        constructor(body: string) {
          notified.push(body);
        }
      },
    );
    const page = "reference/frameworks";
    const { cluster, endpoint, connectAs } = await start(page, {
      "server.ts": blockWith("history", "// server.ts"),
      "chat.ts": `import { useEvent, useEventList } from "simurgh/react";
        ${blockWith(page, "const chat = useChannel").replace("const chat", "export function Chat({ client }) { const chat")}
        ${blockWith(page, "new Notification")}
        return useEventList(chat, "said").map(({ body }) => body).join(""); }`,
    });
    const { Chat } = await cluster.load<{ Chat: FunctionComponent<{ client: object }> }>("chat.ts");
    const client = connectAs("Ada");
    const tab = await openPage();
    let all = "";
    function say(body: string) {
      all += body;
      endpoint.broadcast("chat:lobby", "said", { id: body, body });
    }

    say("a");
    await eventually(() => endpoint.history("chat:lobby")).toMatchObject({ messages: [{}] });
    for (const body of ["b", "c", "d"]) {
      await tab.render(inStrictMode(Chat, { client }));
      await eventually(() => tab.text).toBe(all);
      say(body);
      await eventually(() => tab.text).toBe(all);
      await tab.render(undefined);
    }

    expect(notified).toEqual(["b", "c", "d"]);
  });

  it("a chat from the database has no gap, and doesn't go blank when history has run out", async () => {
    const rows: { id: string; body: string }[] = [];
    const loaders: ((topic: string) => Promise<object>)[] = [];
    vi.stubGlobal("loaders", loaders);
    vi.stubGlobal("readMessages", async () => [...rows]);
    // A handle that joins a joined topic gets no intercepted events, so the component must stay mounted.
    const server = blockWith("history", "// server.ts")
      .replace("app } }", "app }, history: { messages: 2 } }")
      .replace('.history("said")', '$&.intercept("said", (ch, said) => ch.push("said", said))');
    expect(server).toContain(".intercept(");

    const { cluster, relay, endpoint, connectAs } = await start("history", {
      "server.ts": `${server}
        ${blockWith("history", "function loadChat")}
        loaders.push(loadChat);`,
    });

    async function say(...bodies: string[]) {
      for (const body of bodies) {
        rows.push({ id: body, body });
        endpoint.broadcast("chat:1", "said", { id: body, body });
        await eventually(async () => (await endpoint.history("chat:1")).messages.at(-1)).toMatchObject({
          payload: { body },
        });
      }
    }

    // The API has read the database, but its response is still on the way.
    let response = deferred();
    let reads = 0;
    vi.stubGlobal("fetchChat", async (topic: string) => {
      const loaded = await loaders[0]?.(topic);
      reads++;
      await response.promise;
      return loaded;
    });
    vi.stubGlobal("client", connectAs("Ada"));
    const { Chat } = await cluster.load<{ Chat: FunctionComponent<{ topic: string }> }>("chat.tsx");
    const tab = await openPage();

    await say("a");
    await tab.render(inStrictMode(Chat, { topic: "chat:1" }));
    await until(() => reads === 2, "both mounts have read the database");
    await say("b");
    response.resolve();
    await eventually(() => tab.text).toBe("ab");

    response = deferred();
    relay.silence();
    await say("c", "d", "e", "f");
    relay.heal();
    await until(() => reads === 3, "the gap is noticed");
    expect(tab.text).toMatch(/^ab/);
    await say("g");
    await eventually(() => tab.text).toContain("g");
    response.resolve();
    await eventually(() => tab.text).toBe("abcdefg");
  });
});
