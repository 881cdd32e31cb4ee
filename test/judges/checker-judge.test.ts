import { describe, expect, it } from "vitest";
import { readCommand } from "../checker/command-line.js";
import type { Excuse } from "../checker/journal.js";
import { engines, faults, planOf, workloads } from "../checker/plan.js";
import { verdictOf } from "../checker/report.js";
import { judgeMessages, type Seen, type Sent, type View } from "../checker/workloads/message-judge.js";
import { lastRelease } from "../support/releases/releases.js";

const topic = "room:1";
const [sentAtMs, seenAtMs] = [1_000, 2_000];
const restart: Excuse = { reason: "Redis restarted", fromMs: 1_500, untilMs: 5_000 };

/** An acknowledged kept message. The id `a2` is the second one of the sender `a`. */
function message(id: string, changes: Partial<Sent> = {}): Sent {
  const [sender = "", number] = id;
  return {
    id,
    topic,
    promise: "kept",
    sender,
    number: Number(number),
    sentAtMs,
    outcome: "acknowledged",
    ...changes,
  };
}

/** A view from ids with spaces between them. `!` is `recovered: false`, and `+` is `recovered: true`. */
function view(story: string, changes: Partial<View> = {}): View {
  const seen = story.split(" ").map((word): Seen => {
    if (word === "!" || word === "+") return { type: "history", recovered: word === "+", atMs: seenAtMs };
    return { type: "message", id: word, atMs: seenAtMs };
  });
  return { client: `client of "${story}"`, topic, start: "early", seen, isBack: true, ...changes };
}

/** The kinds of the violations. */
function judge(sent: readonly Sent[], views: readonly View[], excuses: readonly Excuse[] = []): string[] {
  return judgeMessages({ sent, views, excuses, endedAtMs: 9_000 }).map(({ kind }) => kind);
}

const three = [message("a1"), message("a2"), message("b1")];

describe("the judge of the checker", () => {
  it.each<[what: string, stories: string[], kinds: string[]]>([
    ["all messages in one order", ["a1 b1 a2", "+ a1 + b1 a2"], []],
    ["a missing message", ["a1 b1"], ["silent gap"]],
    ["a message that all clients lack", ["a2 b1", "a2 b1"], ["silent gap", "silent gap"]],
    ["a message that arrives twice", ["a1 a2 + a2 b1"], ["doubled"]],
    ["swapped messages of one sender", ["a2 a1 b1"], ["misordered"]],
    ["clients with different orders", ["a1 b1 a2", "b1 a1 a2"], ["misordered"]],
    ["a message that nobody sent", ["a1 a2 b1 c1"], ["invented"]],
    ["a warning without a reason", ["a1 ! a2 b1"], ["needless warning"]],
    ["a loss without a reason, although the client was told", ["a1 ! b1"], ["needless warning", "lost"]],
  ])("judges %s", (_what, stories, kinds) => {
    const views = stories.map((story) => view(story));
    expect(judge(three, views)).toEqual(kinds);
  });

  it.each<[what: string, stories: string[], kinds: string[]]>([
    ["a loss that the client was told of", ["a1 ! b1"], []],
    ["messages that come again after the warning", ["a1 a2 ! a1 a2 b1"], []],
    ["a loss that the client was not told of", ["a1 + b1"], ["silent gap"]],
    ["a message that comes twice after the warning", ["! a1 a2 a2 b1"], ["doubled"]],
    ["a second warning", ["a1 ! a2 ! b1"], ["needless warning"]],
    ["different orders after the warning", ["! a1 b1", "! b1 a1"], ["misordered"]],
  ])("judges %s after a restart of Redis", (_what, stories, kinds) => {
    const views = stories.map((story) => view(story));
    expect(judge(three, views, [restart])).toEqual(kinds);
  });

  it("compares a late client only with the log after the warning", () => {
    const early = view("a1 b1 ! b1 a1 a2");

    expect(judge(three, [early, view("b1 a1 a2", { start: "late" })], [restart])).toEqual([]);
    expect(judge(three, [early, view("a1 b1 a2", { start: "late" })], [restart])).toEqual(["misordered"]);
  });

  it("excuses only the warnings in the time of the excuse", () => {
    const views = [view("a1 ! a2 b1")];

    expect(judge(three, views, [{ ...restart, fromMs: seenAtMs + 1 }])).toEqual(["needless warning"]);
    expect(judge(three, views, [{ ...restart, fromMs: -50_000, untilMs: -40_000 }])).toEqual([
      "needless warning",
    ]);
  });

  it("lets a warning cover no message that was sent after it", () => {
    const sent = [message("a1", { sentAtMs: seenAtMs + 1 })];
    expect(judge(sent, [view("!")], [restart])).toEqual(["silent gap"]);
  });

  it("lets a warning cover no message that still exists", () => {
    const late = (story: string) => view(story, { start: "late" });

    expect(judge(three, [view("a1 ! b1"), late("a1 b1")], [restart])).toEqual([]);
    expect(judge(three, [view("a1 ! b1"), late("a1 a2 b1")], [restart])).toEqual(["lost"]);
  });

  it("reports a message that a late client cannot read", () => {
    expect(judge(three, [view("a1 a2 b1"), view("a2 b1", { start: "late" })])).toEqual(["lost"]);
  });

  it("allows a push without a reply to reach all clients or none, in any order", () => {
    const sent = [message("a1", { outcome: "unknown" }), message("a2")];

    expect(judge(sent, [view("a2"), view("a2")])).toEqual([]);
    expect(judge(sent, [view("a2 a1"), view("a2 a1")])).toEqual([]);
    expect(judge(sent, [view("a1 a2"), view("a2")])).toEqual(["silent gap"]);
  });

  it("demands an ok for each push that the client repeats", () => {
    const unanswered = message("a1", { outcome: "unknown", isRepeated: true });
    const refused = message("a2", { outcome: "refused", isRepeated: true });
    expect(judge([unanswered, refused], [view("+")])).toEqual(["unanswered", "refused"]);
  });

  it("allows an event without history to be lost, but not to arrive twice", () => {
    const sent = [message("a1", { promise: "at most once" })];

    expect(judge(sent, [view("a1"), view("+")])).toEqual([]);
    expect(judge(sent, [view("a1 ! a1")], [restart])).toEqual(["doubled without history"]);
  });

  it("demands the order of the node that published events without history", () => {
    const sent = [message("a1", { promise: "at most once" }), message("b1", { promise: "at most once" })];
    const arrival = (id: string, by: string, number: number): Seen => {
      return { type: "message", id, published: { by, number }, atMs: seenAtMs };
    };

    const ofOneNode = [arrival("a1", "n1", 2), arrival("b1", "n1", 1)];
    const ofTwoNodes = [arrival("a1", "n1", 2), arrival("b1", "n2", 1)];
    expect(judge(sent, [view("", { seen: ofOneNode })])).toEqual(["misordered"]);
    expect(judge(sent, [view("", { seen: ofTwoNodes })])).toEqual([]);
  });

  it("demands the order within a transaction, whose events without history may come twice", () => {
    const sent = [message("a1"), message("a2", { promise: "may repeat", follows: "a1" })];

    expect(judge(sent, [view("a1 a2 a2")])).toEqual([]);
    expect(judge(sent, [view("a2 a1")])).toEqual(["misordered"]);
  });

  it("reports a message of a rollback, or of another topic", () => {
    const sent = [message("a1", { outcome: "rolled back" }), message("b1", { topic: "room:2" })];
    expect(judge(sent, [view("a1 b1")])).toEqual(["invented", "invented"]);
  });

  it("reports a client that never comes back, instead of all that it lacks", () => {
    expect(judge(three, [view("a1", { isBack: false })])).toEqual(["never back"]);
  });
});

describe("the verdict of the checker", () => {
  const loss = { kind: "lost", text: "", atMs: 10_000 };
  const stall = { process: "n1", fromMs: 5_000, durationMs: 2_500 };

  it("is `starved` only if a promise broke after a stall that is longer than the guarantees allow", () => {
    expect(verdictOf([], [stall])).toBe("held");
    expect(verdictOf([loss], [stall])).toBe("starved");
    expect(verdictOf([loss], [{ ...stall, durationMs: 1_500 }])).toBe("FAILED");
    expect(verdictOf([loss], [{ ...stall, fromMs: 20_000 }])).toBe("FAILED");
  });
});

describe("the plans of the checker", () => {
  const plans = Array.from({ length: 300 }, (_, index) => planOf(index + 1, {}));

  it("are determined by the seed", () => {
    expect(planOf(7, {})).toEqual(plans[6]);
  });

  it.each(engines)("have each possible fault with $name within 300 seeds", (engine) => {
    const chosen = plans.filter(({ setups }) => setups.includes(engine)).flatMap((plan) => plan.faults);
    const possible = faults
      .filter(({ needs }) => needs !== "broker" || engine.role === "broker")
      .filter((fault) => fault.engines?.includes(engine.name) ?? true);
    expect(new Set(chosen)).toEqual(new Set(possible));
  });

  it("have PostgreSQL alone in every fifth seed", () => {
    const namesOf = (...args: string[]) =>
      planOf(5, readCommand(["--workload", "chat", ...args]).choices).setups.map(({ name }) => name);

    expect(namesOf()).toEqual(["postgres", "postgres"]);
    expect(namesOf("--from", lastRelease)).toEqual(["postgres", "postgres"]);
    expect(namesOf("--release", lastRelease)).toEqual(["postgres", "postgres"]);
  });

  it.each(["--from", "--release", "--client"])(
    "have each workload on PostgreSQL with %s and the last release",
    (option) => {
      const { choices } = readCommand([option, lastRelease, "--engine", "postgres"]);
      const chosen = plans.map(({ seed }) => planOf(seed, choices).workload);
      expect(new Set(chosen)).toEqual(new Set(workloads));
    },
  );

  it("have the defects of the command line, which also repeats them", () => {
    const args = ["--no-outbox-order", "--workload", "outbox", "--no-last-edit"];
    const { choices, repeatArguments } = readCommand(args);

    expect(planOf(1, choices).defects).toEqual(["no-outbox-order", "no-last-edit"]);
    expect(repeatArguments).toEqual(args);
    expect(planOf(1, readCommand([]).choices).defects).toEqual([]);
  });

  it("have only the deploy and its rollback when they begin with the last release", () => {
    const { choices } = readCommand(["--from", lastRelease, "--workload", "chat"]);
    expect(planOf(1, choices).faults.map(({ name }) => name)).toEqual(["deploy", "deploy-back"]);
  });

  it("have kill-all in every run of tokens", () => {
    const faultsOf = (seed: number, ...args: string[]) =>
      planOf(seed, readCommand(["--workload", "tokens", ...args]).choices).faults.map(({ name }) => name);

    for (const { seed } of plans) expect(faultsOf(seed)).toContain("kill-all");
    expect(faultsOf(1, "--faults", "none")).toEqual(["kill-all"]);
    expect(faultsOf(1, "--from", lastRelease)).toEqual(["deploy", "kill-all", "deploy-back"]);
  });

  it.each([
    ["--seeds 5-3", "--seeds needs a whole number from 5"],
    ["--engine kafka", "choose from mesh, nats, redis"],
    ["--from 0.6.0", `--from needs ${lastRelease} or current`],
    ["--client 0.6.0", `--client needs ${lastRelease} or current`],
    ["--release 9.9.9", `--release needs ${lastRelease} or current`],
    [`--from ${lastRelease} --faults kill`, "--from allows no --faults"],
  ])("are refused for %s", (line, error) => {
    expect(() => readCommand(line.split(" "))).toThrow(error);
  });
});
