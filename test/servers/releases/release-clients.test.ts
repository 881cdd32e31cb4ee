import { afterEach, describe, expect, it, vi } from "vitest";
import { WebSocket } from "ws";
import { silentLogger } from "../../../src/system/logger.js";
import { testFolder } from "../../support/fleet/secret-fleet.js";
import {
  lastRelease,
  loadRelease,
  loadReleasedProvider,
  startRelease,
} from "../../support/releases/releases.js";
import { documentApp, documentTopic } from "../../support/releases/stored-document.js";
import { until } from "../../support/wait.js";

const thisOne = "this one";

/** `simurgh/client` of a release. Both have today's types. */
function clientOf(version: string): Promise<typeof import("simurgh/client")> {
  return version === thisOne ? import("simurgh/client") : loadReleasedProvider(version);
}

const ends: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

async function startServer(version: string): Promise<number> {
  const { port, program } = await startRelease(version, "room:*", testFolder());
  ends.push(async () => {
    program.child.kill("SIGKILL");
    await program.ended;
  });
  return port;
}

async function enter(version: string, port: number, user: string) {
  const { connect } = await clientOf(version);
  const open: WebSocket[] = [];
  class OwnSocket extends WebSocket {
    constructor(url: string, protocols?: string[]) {
      super(url, protocols);
      open.push(this);
    }
  }
  const token = () => `${user} ${Math.floor(Date.now() / 1_000) - 60}`;
  const client = connect(`ws://127.0.0.1:${port}/socket`, { token, transport: OwnSocket });
  ends.push(() => client.disconnect());
  const room = client.channel("room:1");
  const said: unknown[] = [];
  room.on("said", (payload: unknown) => void said.push(payload));
  await room.join({ since: "" });
  const lose = () => {
    for (const one of open.splice(0)) one.terminate();
  };
  return {
    said,
    lose,
    say: (n: number) => room.push("say", { n }),
    tell: (n: number) => room.push("tell", { n }),
  };
}

describe.each([
  [lastRelease, thisOne],
  [thisOne, lastRelease],
])("a page with the client of release %s and a server of release %s", (client, server) => {
  it("receives all messages once, also after a lost connection", async () => {
    const port = await startServer(server);
    const page = await enter(client, port, "ann");
    const other = await enter(server, port, "bob");
    expect(await page.say(1)).toEqual({});
    await until(() => page.said.length === 1, "the first message arrives");
    page.lose();
    await Promise.all([other.say(2), other.say(3), page.say(4)]);
    await until(() => page.said.length === 4 && other.said.length === 4, "all messages arrive");
    expect(page.said).toEqual(other.said);
    expect(new Set(page.said.map((one) => (one as { n: number }).n))).toEqual(new Set([1, 2, 3, 4]));
  });

  it("does not receive its own broadcastFrom, also after a lost connection", async () => {
    const port = await startServer(server);
    const page = await enter(client, port, "ann");
    const other = await enter(server, port, "bob");
    await page.tell(1);
    page.lose();
    await other.say(2);
    await until(() => page.said.length > 0, "a message arrives");
    expect(page.said).toEqual([{ n: 2 }]);
  });
});

describe("today's client and a server of the last release", () => {
  it("tries again after a crashed join", async () => {
    const { channel, createEndpoint, socket } = await loadRelease(lastRelease);
    let attempts = 0;
    const room = channel().join(() => {
      if (++attempts === 1) throw new Error("the database is away");
      return { attempts };
    });
    const app = socket().channel("room:*", room);
    const endpoint = createEndpoint({ sockets: { "/socket": app }, logger: silentLogger });
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    ends.push(() => endpoint.stop());

    const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
    const { connect } = await clientOf(thisOne);
    const client = connect(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
    ends.push(client.disconnect, () => warn.mockRestore());

    expect(await client.channel("room:lobby").join()).toEqual({ attempts: 2 });
  });

  it("shares edits and carets with a provider of that release", async () => {
    const endpoint = documentApp(await loadRelease(lastRelease), { logger: false }, {});
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    ends.push(() => endpoint.stop());

    const own = { ...(await clientOf(thisOne)), ...(await import("simurgh/yjs-client")) };
    const providers = [own, await loadReleasedProvider(lastRelease)].map((release, at) => {
      const client = release.connect(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
      const provider = release.documentProvider(client, documentTopic);
      ends.push(client.disconnect, provider.destroy);

      provider.doc.getText().insert(0, String(at));
      provider.awareness.setLocalState({ at });
      return provider;
    });

    for (const { doc, awareness } of providers) {
      await until(() => doc.getText().length === 2 && awareness.getStates().size === 2, "both have arrived");
      expect([...doc.getText().toString()].sort()).toEqual(["0", "1"]);
      expect([...awareness.getStates().values()].map(({ at }) => at).sort()).toEqual([0, 1]);
    }
  });
});
