/** Runs the lobby recipe and the room of the page about Colyseus as they are printed, on three nodes. */
import { describe, expect, it, vi } from "vitest";
import type { ClientChannel } from "../../src/client/channel.js";
import type { AnyChannels, ChannelAt, ChannelsOf } from "../../src/client/types.js";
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

async function startLobby(...names: string[]) {
  const cluster = await RecipeCluster.start("lobby");
  const { enterLobby } = await cluster.load<Page>("player.ts");

  const players = [];
  for (const name of names) {
    const onReady = vi.fn();
    const untilReady = () =>
      until(() => String(onReady.mock.lastCall?.[0] ?? ""), `${name} has a game`, 20_000);
    players.push({ ...(await enterLobby(name, onReady)), onReady, untilReady });
  }
  return { cluster, players };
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

  it("pauses the clock while a player is away", async () => {
    const { players } = await startLobby("Ada", "Bob");
    for (const { lobby } of players) await lobby.push("quick_match", {});
    const gameId = await players[0]?.untilReady();
    const [ada, bob] = players.map(({ client }) => client.channel(`game:${gameId}`));
    if (!ada || !bob) return expect.fail("two players");

    await ada.join();
    expect(ada.state).toMatchObject({ leftMs: 300_000, endsAt: null });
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
  const open = () => connect(cluster.url).channel("race:1");
  const [ada, bob] = [open(), open()];
  await ada.join();
  await bob.join();
  await expect(open().join()).rejects.toMatchObject({ reason: "room is full" });

  await bob.push("click", {});
  await Promise.all([...Array.from({ length: 9 }, () => ada.push("click", {})), cluster.failNode()]);
  await ada.push("click", {});

  await eventually(() => bob.hasEnded).toBe(true);
  const { clicks, winner } = stateOf(bob);
  expect([clicks[winner], Object.values(clicks).toSorted()]).toEqual([10, [1, 10]]);
});
