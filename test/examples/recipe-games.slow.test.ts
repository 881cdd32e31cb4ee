/** Runs the lobby recipe and the room of the page about Colyseus as they are printed, on three nodes. */
import { describe, expect, it, vi } from "vitest";
import type { ClientChannel } from "../../src/client/channel.js";
import type { AnyChannels, ChannelAt, ChannelsOf } from "../../src/client/types.js";
import { codeBlocks } from "../support/manual/code-blocks.js";
import { connect } from "../support/manual/recipe-client.js";
import { RecipeCluster } from "../support/manual/recipe-cluster.js";
import { until } from "../support/wait.js";

type Client = ReturnType<typeof connect<AnyChannels>>;
type Channel = ClientChannel<ChannelAt<ChannelsOf<AnyChannels>, string>>;
type Page = {
  enterLobby(name: string, onReady: (gameId: string) => void): Promise<{ client: Client; lobby: Channel }>;
};

const eventually = <Value>(read: () => Value) => expect.poll(read, { timeout: 20_000, interval: 20 });
const stateOf = (channel: Channel) => Object(channel.state);

async function openTab(cluster: RecipeCluster, name: string) {
  const { enterLobby } = await cluster.load<Page>("player.ts");
  const onReady = vi.fn();
  const untilReady = () =>
    until(() => String(onReady.mock.lastCall?.[0] ?? ""), `${name} has a game`, 20_000);
  return { ...(await enterLobby(name, onReady)), onReady, untilReady };
}

async function startLobby(...names: string[]) {
  const cluster = await RecipeCluster.start("lobby");
  const players = [];
  for (const name of names) players.push(await openTab(cluster, name));
  return { cluster, players };
}

/** The recipe with parts of a file replaced, so that a test doesn't wait for minutes. */
function startWith(file: string, replacements: Record<string, string>) {
  let text =
    codeBlocks("docs/recipes/lobby.md").find(({ text }) => text.startsWith(`// ${file}`))?.text ?? "";
  for (const [before, after] of Object.entries(replacements)) {
    expect(text).toContain(before);
    text = text.replace(before, after);
  }
  return RecipeCluster.start("lobby", "server.ts", { [file]: text });
}

async function match(cluster: RecipeCluster) {
  const [ada, bob] = [await openTab(cluster, "Ada"), await openTab(cluster, "Bob")];
  for (const { lobby } of [ada, bob]) await lobby.push("quick_match", {});
  return { ada, bob, gameId: await ada.untilReady() };
}

describe("the lobby", () => {
  it("lists an open game until one of two players has taken it, or its host has left", async () => {
    const { players } = await startLobby("Ada", "Bob", "Eve", "Max");
    const [ada, bob, eve, max] = players;
    if (!ada || !bob || !eve || !max) return expect.fail("four players");

    await ada.lobby.push("host", {});
    await max.lobby.push("host", {});
    await eventually(() => stateOf(bob.lobby).open).toMatchObject([{ name: "Ada" }, { name: "Max" }]);
    const { gameId } = stateOf(bob.lobby).open[0];

    const results = await Promise.allSettled([bob, eve].map(({ lobby }) => lobby.push("accept", { gameId })));
    expect(results.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"]);
    const [winner, loser] = results[0]?.status === "fulfilled" ? [bob, eve] : [eve, bob];

    expect([await ada.untilReady(), await winner.untilReady()]).toEqual([gameId, gameId]);
    await expect(loser.client.channel(`game:${gameId}`).join()).rejects.toMatchObject({
      reason: "not your game",
    });

    max.client.disconnect();
    await eventually(() => stateOf(loser.lobby).open).toEqual([]);
    expect(ada.onReady).toHaveBeenCalledOnce();
  });

  it("pairs everyone who asks for a quick match, although a node fails", async () => {
    const names = ["Ada", "Bob", "Eve", "Max", "Ida", "Tom"];
    const { cluster, players } = await startLobby(...names);

    await Promise.all([...players.map(({ lobby }) => lobby.push("quick_match", {})), cluster.failNode()]);

    const gameIds = await Promise.all(players.map(({ untilReady }) => untilReady()));
    expect(new Set(gameIds).size).toBe(3);
    for (const [index, { client }] of players.entries()) {
      const game = client.channel(`game:${gameIds[index]}`);
      await game.join();
      expect(stateOf(game).players.toSorted()).toEqual(
        names.filter((_, other) => gameIds[other] === gameIds[index]).toSorted(),
      );
    }
  });

  it("ignores a second click, and doesn't match a host who has canceled or left", async () => {
    const { players } = await startLobby("Ada", "Bob", "Eve", "Max");
    const [ada, bob, eve, max] = players;
    if (!ada || !bob || !eve || !max) return expect.fail("four players");

    await eve.lobby.push("host", {});
    await eve.lobby.push("cancel", {});
    await max.lobby.push("host", {});
    await ada.lobby.push("host", {});
    const { gameId } = stateOf(ada.lobby).yours;
    await ada.lobby.push("host", {});

    await max.lobby.leave();
    await expect.poll(() => stateOf(bob.lobby).open, { timeout: 8_000 }).toMatchObject([{ name: "Ada" }]);
    const clicks = await Promise.allSettled([1, 2].map(() => bob.lobby.push("quick_match", {})));

    expect(clicks).toMatchObject([{ status: "fulfilled" }, { reason: { reason: "already in a game" } }]);
    expect([await ada.untilReady(), await bob.untilReady()]).toEqual([gameId, gameId]);
  });

  it("leads a player who has left the lobby back to their game", async () => {
    const cluster = await startWith("server.ts", {
      "afterMs: 10_000": "afterMs: 100",
      "yours:": "memberCount: members.length, yours:",
    });
    const { ada, bob, gameId } = await match(cluster);

    ada.client.disconnect();
    await eventually(() => stateOf(bob.lobby).memberCount).toBe(1);

    const reloaded = await openTab(cluster, "Ada");
    expect(await reloaded.untilReady()).toBe(gameId);
    expect(reloaded.onReady.mock.lastCall?.[1]).toBe(reloaded.client);
  });

  it("ends a game that stays paused, and frees its players for the next", async () => {
    const cluster = await startWith("game.ts", { "pauseMs = 60_000": "pauseMs = 2_000" });
    const { ada, bob, gameId } = await match(cluster);

    await eventually(() => [stateOf(ada.lobby).yours, stateOf(bob.lobby).yours]).toEqual([null, null]);
    await expect(ada.client.channel(`game:${gameId}`).join()).rejects.toMatchObject({
      reason: "room not found",
    });

    for (const { lobby } of [ada, bob]) await lobby.push("quick_match", {});
    await eventually(() => ada.onReady.mock.calls.length).toBe(2);
    expect(await ada.untilReady()).not.toBe(gameId);
  });

  it("pauses the clock while a player is away", async () => {
    const { players } = await startLobby("Ada", "Bob");
    for (const { lobby } of players) await lobby.push("quick_match", {});
    const gameId = await players[0]?.untilReady();
    const [ada, bob] = players.map(({ client }) => client.channel(`game:${gameId}`));
    if (!ada || !bob) return expect.fail("two players");

    await ada.join();
    expect(ada.state).toMatchObject({ leftMs: 300_000, endsAt: null });
    expect(await ada.push("time", {})).toEqual({ now: expect.any(Number) });
    await bob.join();
    const firstEndsAt = await until(() => stateOf(ada).endsAt, "the clock runs");

    await bob.leave();
    await eventually(() => stateOf(ada).endsAt).toBeNull();
    const { leftMs } = stateOf(ada);
    expect(leftMs).toBeLessThanOrEqual(298_000);

    await bob.join();
    expect(await until(() => stateOf(ada).endsAt, "the clock runs again")).toBeGreaterThan(firstEndsAt);
    expect(stateOf(ada).leftMs).toBe(leftMs);
  });
});

it("the race from Colyseus seats two players, keeps their clicks through a failure, and ends after a win", async () => {
  const cluster = await RecipeCluster.start("../coming-from/colyseus");
  const open = (name: string) => connect(cluster.url, { params: { name } }).channel("race:1");
  const [ada, bob] = [open("Ada"), open("Bob")];
  await ada.join();
  await bob.join();
  await expect(open("Eve").join()).rejects.toMatchObject({ reason: "room is full" });

  // After a reload, the player still has a seat.
  await open("Bob").join();

  await bob.push("click", {});
  await Promise.all([...Array.from({ length: 9 }, () => ada.push("click", {})), cluster.failNode()]);
  await ada.push("click", {});

  await eventually(() => bob.hasEnded).toBe(true);
  const { clicks, winner } = stateOf(bob);
  expect([clicks[winner], Object.values(clicks).toSorted()]).toEqual([10, [1, 10]]);
});
