import { createHash } from "node:crypto";
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import * as simurgh from "../../src/index.js";
import { silentLogger } from "../../src/system/logger.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { type Rewrite, tappedClient } from "../support/clients/tapped-client.js";
import { lastRelease, loadRelease } from "../support/releases/releases.js";
import { until } from "../support/wait.js";

const noise = (seed: unknown) => createHash("sha256").update(String(seed)).digest("base64url");
const cardsOf = (count: number, seed = "") =>
  Array.from({ length: count }, (_, id) => ({
    id,
    x: 0,
    text: `${noise(seed + id)} "🙂" ${noise(id + seed)}`,
  }));

function createApp({ channel, socket }: Pick<typeof simurgh, "channel" | "socket"> = simurgh) {
  const params: unknown[] = [];
  const access = { seesSecret: false };

  const board = channel<object, { seesSecret: boolean }>()
    .state((topic) => ({ cards: cardsOf(Number(topic.split(":")[1])), secret: cardsOf(200, "secret") }))
    .join((ch, given) => {
      params.push(given);
      ch.assigns.seesSecret = access.seesSecret;
    })
    .view((state, { seesSecret }) => ({ cards: state.cards, secret: seesSecret ? state.secret : [] }))
    .action("move", z.object({ id: z.number() }), ({ state }, { id }) => {
      const card = state.cards[id];
      if (card) card.x += 100;
    })
    .action("rewrite", ({ state }) => {
      state.cards = cardsOf(state.cards.length, "other");
    });

  const app = socket({ connect: () => ({ seesSecret: false }) }).channel("board:*", board);
  return { app, params, access };
}

type App = ReturnType<typeof createApp>["app"];

const bytesOf = (frames: readonly string[]) => Buffer.byteLength(frames.join(""));

describe("a client that returns to a room", () => {
  const start = useEndpoints();

  async function open({ cards = 900, rewrite = undefined as Rewrite | undefined, mount = {} } = {}) {
    const { app, access } = createApp();
    const { port, endpoint } = await start({ sockets: { "/socket": { socket: app, ...mount } } });
    const topic = `board:${cards}` as const;
    const room = endpoint.room(topic);
    const { client, up, down, cut } = tappedClient<App>(port, rewrite);
    const board = client.channel(topic);
    let states = 0;
    board.onState(() => states++);
    await board.join();

    /** Loses the connection, and all that `meanwhile` changes. Resolves with the frames of the return. */
    async function comeBack(meanwhile: () => unknown = () => {}) {
      down.hold();
      await meanwhile();
      const [sent, received] = [up.frames.length, down.frames.length];
      const statesBefore = states;
      cut();

      await until(() => states > statesBefore, "the client has its state again");
      return { sent: up.frames.slice(sent), received: down.frames.slice(received) };
    }

    const expectCardsOfServer = async () =>
      expect(JSON.stringify(board.state?.cards)).toBe(JSON.stringify(Object(await room.state()).cards));
    return { board, room, access, up, down, comeBack, expectCardsOfServer };
  }

  it("gets only what it lacks, keeps its unchanged objects, and follows the room again", async () => {
    const { board, room, comeBack, expectCardsOfServer } = await open();
    const before = board.state;

    const { sent, received } = await comeBack(() => room.call("move", { id: 450 }));

    await expectCardsOfServer();
    expect(board.state?.cards[449]).toBe(before?.cards[449]);
    expect(bytesOf([...sent, ...received])).toBeLessThan(0.05 * JSON.stringify(before).length);

    await board.push("move", { id: 3 });
    await expectCardsOfServer();
  });

  it("gets changes, not states, from its first state on", async () => {
    const { board, room, up, down, comeBack, expectCardsOfServer } = await open();

    // On a slow link, the room changes before the client's next message arrives.
    await comeBack();
    up.hold();
    await room.call("move", { id: 1 });
    await until(() => board.state?.cards[1]?.x === 100, "the client has the change");

    await expectCardsOfServer();
    expect(down.count('"room_state"')).toBe(1);
  });

  it("gets the whole state, at little extra cost, if everything has changed", async () => {
    const { board, room, comeBack, expectCardsOfServer } = await open();

    const { sent, received } = await comeBack(() => room.call("rewrite"));

    await expectCardsOfServer();
    expect(bytesOf([...sent, ...received])).toBeLessThan(1.03 * bytesOf([JSON.stringify(board.state)]));
  });

  it("sees its present view, and gets nothing else", async () => {
    const { board, access, comeBack } = await open();
    const [{ text = "" } = {}] = cardsOf(1, "secret");

    access.seesSecret = true;
    await comeBack();
    expect(board.state?.secret).toEqual(cardsOf(200, "secret"));

    access.seesSecret = false;
    const { received } = await comeBack();
    expect(board.state?.secret).toEqual([]);
    expect(received.join()).toContain("phx_room_pieces");
    expect(received.join()).not.toContain(text.slice(0, 20));
  });

  it("joins again for the whole state if the pieces do not add up, and never shows them", async () => {
    const rewrite: Rewrite = (frame) =>
      frame.includes("phx_room_pieces") ? frame.replace('\\"x\\":100', '\\"x\\":999') : frame;
    const { board, room, down, comeBack, expectCardsOfServer } = await open({ rewrite });
    const shown: unknown[] = [];
    board.onState(({ cards }) => shown.push(cards[450]?.x));

    await comeBack(() => room.call("move", { id: 450 }));

    await expectCardsOfServer();
    expect(down.count('\\"x\\":999')).toBe(1);
    expect(shown).not.toContain(999);
    expect(board.status).toBe("joined");
  });

  it("sends no push before it knows that the pieces add up", async () => {
    const rewrite: Rewrite = (frame) => frame.replace(/"checksum":\d+/, '"checksum":0');
    const { board, up, comeBack } = await open({ rewrite });
    let moved: Promise<unknown> | undefined;

    // The first attempt commits, and its reply is lost.
    await comeBack(() => {
      moved = board.push("move", { id: 1 }).then(() => board.state?.cards[1]?.x);
      return until(() => up.count('"move"') === 1, "the push is sent");
    });

    expect(await moved).toBe(100);
    expect([up.count("phx_join"), up.count('"hashes"'), up.count('"move",{')]).toEqual([3, 1, 2]);
  });

  it.each([
    ["a small state", { cards: 20 }],
    ["a low frame limit", { mount: { websocket: { frameBytesMax: 1_000 } } }],
    ["a low byte rate", { mount: { limits: { bytesPerS: 1_000, bytesBurstMax: 1_000 } } }],
  ])("names no blocks with %s", async (_, options) => {
    const { room, comeBack, expectCardsOfServer } = await open(options);

    const { sent } = await comeBack(() => room.call("move", { id: 10 }));

    await expectCardsOfServer();
    expect(sent.join()).not.toContain("blocks");
  });

  it("gets pieces and then changes from the last release, whose join sees no hashes", async () => {
    const release = await loadRelease(lastRelease);
    const { app, params } = createApp(release);
    const endpoint = release.createEndpoint({ sockets: { "/socket": app }, logger: silentLogger });
    onTestFinished(() => endpoint.stop());
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    const { client, down, cut } = tappedClient<App>(port);
    const board = client.channel("board:900");
    await board.join();

    cut();
    await until(() => down.count("phx_room_pieces") === 1, "the client has its state again");
    await board.push("move", { id: 0 });

    expect(params).toEqual([{}, {}]);
    expect([down.count('"room_state"'), down.count('"room_diff"')]).toEqual([1, 1]);
    expect(board.state?.cards).toEqual(cardsOf(900).map((card) => ({ ...card, x: card.id === 0 ? 100 : 0 })));
  });
});
