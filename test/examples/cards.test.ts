import { connect } from "simurgh/testing";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { resultsMax, tablesMax } from "../../examples/cards/src/lobby.js";
import app from "../../examples/cards/src/server.js";
import { awayMs, idleMs, turnMs } from "../../examples/cards/src/table.js";

let endpoint: ReturnType<typeof app>;

beforeEach(() => {
  vi.useFakeTimers();
  endpoint = app({ name: "n1" });
});
afterEach(() => endpoint.stop().finally(() => vi.useRealTimers()));

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);
const refusal = (reason: string) => ({ response: { reason } });
const connectAs = (name: string, secret = `the-long-secret-of-${name}`) =>
  connect(endpoint, { params: { name, secret } });

async function sitDown(code: string, name: string, secret?: string) {
  const client = await connectAs(name, secret);
  const table = client.channel(`table:${code}`);
  await table.join();
  return { client, table };
}

async function openTable() {
  const lobby = (await connectAs("Ann")).channel("lobby");
  await lobby.join();
  const { code } = await lobby.push("create");
  return { lobby, code };
}

async function beginGame() {
  const { lobby, code } = await openTable();
  return { lobby, code, ann: await sitDown(code, "Ann"), bob: await sitDown(code, "Bob") };
}

type Seat = Awaited<ReturnType<typeof sitDown>>;

async function playHighest({ table }: Seat): Promise<string> {
  const { hand, played } = await table.state();
  const card = hand.at(-1) ?? "";
  await table.push("play", { card, trick: played.length });
  return card;
}

const rankOf = (card: string) => "234567891JQKA".indexOf(card.charAt(0));

describe("a table of the card game", () => {
  test("the higher card takes the trick and leads, and more tricks win", async () => {
    const { ann, bob, lobby } = await beginGame();
    let [leader, follower] = [ann, bob];
    let score = 0;

    for (let trick = 0; trick < 5; trick++) {
      const led = await playHighest(leader);
      if (rankOf(await playHighest(follower)) > rankOf(led)) [leader, follower] = [follower, leader];
      if (leader === ann) score++;
    }

    const hasWon = score >= 3;
    expect(await ann.table.state()).toMatchObject({ score, turn: null, outcome: { hasWon } });
    expect(await bob.table.state()).toMatchObject({ score: 5 - score, outcome: { hasWon: !hasWon } });
    expect((await lobby.state()).results).toMatchObject([
      { winner: hasWon ? "Ann" : "Bob", isForfeit: false },
    ]);
  });

  test("refuses a card out of turn, of the opponent, or for another trick", async () => {
    const { ann, bob } = await beginGame();
    const [card = ""] = (await bob.table.state()).hand;

    await expect(playHighest(bob)).rejects.toMatchObject(refusal("not your turn"));
    await expect(ann.table.push("play", { card, trick: 0 })).rejects.toMatchObject(refusal("not your card"));
    await playHighest(ann);
    await expect(bob.table.push("play", { card, trick: 1 })).rejects.toMatchObject(refusal("too late"));
  });

  test("gives each turn its full time, and then plays the lowest card", async () => {
    const { ann, bob } = await beginGame();
    const [lowest] = (await bob.table.state()).hand.toSorted((a, b) => rankOf(a) - rankOf(b));
    await pass(turnMs / 2);
    await playHighest(ann);

    await pass(turnMs - 1);
    expect(await bob.table.state()).toMatchObject({ played: [], turn: { endsAtMs: Date.now() + 1 } });
    await pass(1);
    expect(await bob.table.state()).toMatchObject({ played: [lowest] });
    await pass(8 * turnMs);
    expect(await bob.table.state()).toMatchObject({ hand: [], outcome: { isForfeit: false } });
  });

  test("sends a player neither the opponent's hand, nor the deck, nor a secret", async () => {
    const { ann, bob, lobby } = await beginGame();
    const { hand } = await bob.table.state();
    const led = await playHighest(ann);
    await ann.table.push("resign");

    const received = JSON.stringify([await bob.table.received(), await lobby.received()]);
    expect(new Set(received.match(/\w+♥/g))).toEqual(new Set([...hand, led]));
    expect(received).not.toContain("secret");
  });

  test("refuses a third player, even with the name of a player who is away", async () => {
    const { bob, code } = await beginGame();
    await bob.client.disconnect();

    await expect(sitDown(code, "Bob", "another-long-secret")).rejects.toMatchObject(refusal("table is full"));
    await expect(connectAs("Bob", "")).rejects.toMatchObject({ status: 403 });
  });

  test("keeps the seat of a player who returns in time", async () => {
    const { ann, bob, code } = await beginGame();
    const { hand } = await bob.table.state();

    await bob.client.disconnect();
    await pass(awayMs - 1);
    expect(await ann.table.state()).toMatchObject({ opponent: { isAway: true } });

    const { table } = await sitDown(code, "Bob");
    await pass(awayMs);
    expect(await table.state()).toMatchObject({ hand });
    expect(await ann.table.state()).toMatchObject({ opponent: { isAway: false }, outcome: null });
  });

  test("a player who stays away forfeits", async () => {
    const { ann, bob, lobby } = await beginGame();
    await bob.client.disconnect();
    await pass(awayMs);

    expect(await ann.table.state()).toMatchObject({ outcome: { hasWon: true, isForfeit: true } });
    expect((await lobby.state()).results).toMatchObject([{ winner: "Ann", loser: "Bob", isForfeit: true }]);
  });

  test("has one result if both players go away at once", async () => {
    const { ann, bob, lobby } = await beginGame();
    await ann.client.disconnect();
    await bob.client.disconnect();
    await pass(awayMs);

    expect((await lobby.state()).results).toMatchObject([{ winner: "Bob" }]);
  });

  test("a player who resigns forfeits at once, and sees that", async () => {
    const { ann, bob } = await beginGame();
    await ann.table.push("resign");

    expect(await ann.table.state()).toMatchObject({ outcome: { hasWon: false, isForfeit: true } });
    expect(await bob.table.state()).toMatchObject({ outcome: { hasWon: true, isForfeit: true } });
  });
});

describe("the lobby of the card game", () => {
  test("lists a table until it is full", async () => {
    const { lobby, code } = await openTable();
    await sitDown(code, "Ann");
    expect((await lobby.state()).tables).toEqual([{ code, host: "Ann" }]);

    await sitDown(code, "Bob");
    expect(await lobby.state()).toEqual({ tables: [], results: [] });
  });

  test("a mistyped code begins no table", async () => {
    await expect(sitDown("TYPO", "Ann")).rejects.toMatchObject(refusal("room not found"));
    expect(await endpoint.room("table:TYPO").state()).toBeUndefined();
  });

  test("loses a table that its host has abandoned", async () => {
    const { lobby, code } = await openTable();
    await (await sitDown(code, "Ann")).client.disconnect();
    await pass(awayMs);

    expect(await lobby.state()).toEqual({ tables: [], results: [] });
    await expect(sitDown(code, "Bob")).rejects.toMatchObject(refusal("room not found"));
  });

  test("loses a table at which nobody has sat down", async () => {
    const { lobby } = await openTable();
    await pass(idleMs * 1.25);

    expect(await lobby.state()).toEqual({ tables: [], results: [] });
  });

  test("lists only the newest tables, and an older code still works", async () => {
    const { lobby, code: oldest } = await openTable();
    const codes: string[] = [];
    while (codes.length < tablesMax) codes.unshift((await openTable()).code);

    expect((await lobby.state()).tables.map(({ code }) => code)).toEqual(codes);
    await sitDown(oldest, "Bob");
  });

  test("ignores a repeated report, also after its result has left the list", async () => {
    const { lobby } = await openTable();
    const report = (atMs: number) => {
      const result = { winner: "Ann", loser: "Bob", isForfeit: false, atMs };
      return endpoint.room("lobby").call("report", { code: `T${atMs}`, result });
    };
    for (let atMs = 0; atMs <= resultsMax; atMs++) await report(atMs);
    const before = await lobby.state();

    await report(0);
    await report(resultsMax);

    expect(before.results).toHaveLength(resultsMax);
    expect(await lobby.state()).toEqual(before);
  });
});
