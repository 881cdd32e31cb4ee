import { describe, expect, it } from "vitest";
import { Output } from "../../src/rooms/clients/output.js";
import { historyIdOf } from "../../src/rooms/commit/history-id.js";
import { FakeClock } from "../support/fake-clock.js";

function setUp() {
  const clock = new FakeClock();
  const sent: string[] = [];
  const output = new Output(clock, {
    hasClients: true,
    isFollowed: true,
    instance: undefined,
    predecessors: undefined,
    missedEnd() {},
    misordered: () => sent.push("told"),
    redelivered: () => sent.push("told"),
  });
  const idOf = (version: number) => historyIdOf({ version, index: 1 }, "tag");

  /** A commit with a plain broadcast, one with history, and a state. */
  const commit = (version: number) => {
    const plain = () => void sent.push(`plain ${version}`);
    const state = () => void sent.push(`state ${version}`);
    output.add([plain, { version, index: 1 }, state], version);
  };
  const history = (version: number) => output.pass(idOf(version), () => sent.push(`history ${version}`));
  return { clock, sent, output, idOf, commit, history };
}

describe("the output of a room with history", () => {
  it.each(["c1 c2 h1 h2", "c1 h1 c2 h2", "c1 h1 h2 c2", "h1 c1 c2 h2", "h1 c1 h2 c2", "h1 h2 c1 c2"])(
    "has one order if commits and history arrive as %s",
    (arrivals) => {
      const { sent, commit, history } = setUp();
      for (const [kind, version] of arrivals.split(" ")) (kind === "c" ? commit : history)(Number(version));

      expect(sent).toEqual(["plain 1", "history 1", "state 1", "plain 2", "history 2", "state 2"]);
    },
  );

  it("keeps other messages of the history behind one that waits, and says which it holds", () => {
    const { sent, output, idOf, commit, history } = setUp();
    history(1);
    output.pass("chat", () => sent.push("chat"));
    expect([output.holds(idOf(1)), output.holds("chat")]).toEqual([true, true]);

    commit(1);
    expect(sent).toEqual(["plain 1", "history 1", "state 1", "chat"]);
  });

  it("does not wait for a broadcast that the history has skipped, and tells the clients", () => {
    const { sent, commit, history } = setUp();
    commit(1);
    commit(2);
    history(2);
    expect(sent).toEqual(["plain 1", "told", "state 1", "plain 2", "history 2", "state 2"]);
  });

  it("goes on after 5 s if one side stays away, and tells the clients", async () => {
    const { clock, sent, commit, history } = setUp();
    commit(1);
    await clock.advance(5_000);
    history(2);
    await clock.advance(5_000);
    commit(2);
    expect(sent).toEqual(["plain 1", "told", "state 1", "history 2", "plain 2", "told", "state 2"]);
  });

  it("goes on after 5 s, although other messages of the history keep coming", async () => {
    const { clock, sent, output, commit } = setUp();
    commit(1);

    for (let second = 0; second < 5; second++) {
      output.pass(`chat ${second}`, () => {});
      await clock.advance(1_000);
    }
    expect(sent).toContain("state 1");
  });
});
