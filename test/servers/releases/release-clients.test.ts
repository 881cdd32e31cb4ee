import { pathToFileURL } from "node:url";
import { afterEach, describe, expect, it, vi } from "vitest";
import { WebSocket } from "ws";
import { silentLogger } from "../../../src/system/logger.js";
import { fixture } from "../../support/program.js";
import { loadRelease, type Release, releases, startRelease } from "../../support/releases/releases.js";
import { until } from "../../support/wait.js";

const thisOne = "this one";
const folder = fixture("release-clients");

/** `simurgh/client` of a release. The types of all releases are those of today. */
function clientOf(version: string): Promise<typeof import("simurgh/client")> {
  return version === thisOne
    ? import("simurgh/client")
    : import(pathToFileURL(`${folder}/${version}.mjs`).href);
}

const ends: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

async function startServer(version: string): Promise<number> {
  const { port, program } = await startRelease(version, "room:*");
  ends.push(async () => {
    program.child.kill("SIGKILL");
    await program.ended;
  });
  return port;
}

async function enter(version: string, port: number, user: string) {
  const { connect, history } = await clientOf(version);
  const open: WebSocket[] = [];
  class OwnSocket extends WebSocket {
    constructor(url: string, protocols?: string[]) {
      super(url, protocols);
      open.push(this);
    }
  }
  const token = () => `${user} ${Math.floor(Date.now() / 1_000) - 60}`;
  const client = connect(`ws://127.0.0.1:${port}/socket`, { token, history, transport: OwnSocket });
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

describe.each(
  releases.flatMap((release) => [
    [release, thisOne],
    [thisOne, release],
  ]),
)("a page with the client of release %s and a server of release %s", (client, server) => {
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

describe("today's client and a released server, which up to 0.2.0 sends no codes", () => {
  /** Joins a topic of a server in this process. `join` gets the number of each attempt. */
  async function joinLobby(release: Release, join: (attempt: number) => object) {
    const counts = { joins: 0 };
    const room = release.channel().join(() => join(++counts.joins));
    const app = release.socket({ id: () => "everyone" }).channel("room:*", room);
    const endpoint = release.createEndpoint({ sockets: { "/socket": app }, logger: silentLogger });
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    ends.push(() => endpoint.stop());

    const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
    const { connect } = await clientOf(thisOne);
    const client = connect(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
    ends.push(client.disconnect, () => warn.mockRestore());
    const lobby = client.channel("room:lobby");
    await lobby.join();
    return { lobby, endpoint, counts };
  }

  it.each(releases)("tries again after a crashed join of release %s", async (version) => {
    const { lobby } = await joinLobby(await loadRelease(version), (attempt) => {
      if (attempt === 1) throw new Error("the database is away");
      return { attempt };
    });
    expect(lobby.reply).toEqual({ attempt: 2 });
  });

  // The frozen server of 0.1.0 does not export `error`.
  it("does not try again after a refusal of release 0.2.0 whose reason only begins alike", async () => {
    const release = await loadRelease("0.2.0");
    const refusal = release.error({ reason: "join not allowed" });
    const { lobby, endpoint, counts } = await joinLobby(release, (attempt) => (attempt === 1 ? {} : refusal));

    endpoint.disconnect("everyone");
    await until(() => lobby.status === "closed" || counts.joins > 2, "the client has decided");
    expect([counts.joins, lobby.error?.reason]).toEqual([2, "join not allowed"]);
  });
});
