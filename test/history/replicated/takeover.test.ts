import { describe, expect, it, vi } from "vitest";
import type { Follow, NodeFrame, View } from "../../../src/history/replicated/frames.js";
import { TopicCopies } from "../../../src/history/replicated/topic-copies.js";
import { defaultLimits } from "../../../src/options/history-limits.js";
import { topicLedBy } from "../../support/history/topic-leader.js";

const viewOf = (incarnation: string): View => ({
  incarnation,
  isLeaving: false,
  linked: [],
  missing: [],
  ping: 0,
  pong: 0,
});

const entry = (epoch: string, id: string) => ({ epoch, id, data: new Uint8Array(1) });

/** Node `a`, linked with `b` and `c`. If it's the leader, it has asked them for their consent to the term `new`. */
function electing(leader = "a", limits = defaultLimits) {
  const topic = topicLedBy(leader, ["a", "b", "c"]);
  const sent: NodeFrame[] = [];
  const told: string[] = [];
  const copies = new TopicCopies(
    {
      name: "a",
      keeps: "room:*",
      now: () => 0,
      createEpoch: () => "new",
      isSearching: () => false,
      subscribed: () => [],
      send: (_peer, _topic, frame) => void sent.push(frame),
      deliver: (_topic, { id }, position) => void told.push(`${id} at ${position}`),
      missed: () => void told.push("missed"),
    },
    limits,
  );
  for (const name of ["b", "c"]) {
    copies.onFrame(name, "", { kind: "available", isAvailable: true, keeps: "room:*", view: viewOf(name) });
  }
  for (let ticks = 0; ticks < 4; ticks++) copies.tick();
  copies.open(topic);

  const receive = (peer: string, frame: NodeFrame) => copies.onFrame(peer, topic, frame);
  const report = (peer: string, at: Follow["at"], entries: Follow["entries"] = []) =>
    receive(peer, { kind: "follow", epoch: "new", isMember: true, at, entries });
  /** `b` answers the fetch with its log: the message `m1` of the term `old`. */
  const sendLog = () => {
    const after = { epoch: "old", offset: 0 };
    const terms = [{ epoch: "old", offset: 1 }];
    receive("b", { kind: "log", epoch: undefined, after, entries: [entry("old", "m1")], terms });
  };
  /** A peer describes its view, and answers the last ping of `a`. */
  const announce = (peer: string, change: Partial<View> = {}) => {
    const pong = sent.findLast((frame) => frame.kind === "available")?.view.ping ?? 0;
    const view = { ...viewOf(peer), pong, ...change };
    copies.onFrame(peer, "", { kind: "available", isAvailable: true, keeps: "room:*", view });
  };
  return { topic, copies, sent, told, receive, report, sendLog, announce };
}

describe("a new leader", () => {
  const afterFirst = { epoch: "old", offset: 1 };

  it("keeps the positions of a tail, because a node that has crashed may have delivered it", () => {
    const { told, receive, report, sendLog } = electing();
    report("b", afterFirst, [entry("old", "m2")]);
    report("c", undefined);
    sendLog();
    expect(told).toEqual([]);

    receive("c", { kind: "ack", at: { epoch: "old", offset: 2 } });
    expect(told).toEqual(["m2 at old-2"]);
  });

  it("drops the tail of a paused leader that a later term has passed", () => {
    const { sent, report, sendLog } = electing();
    report("b", afterFirst);
    report("c", { epoch: "old", offset: 0 }, [entry("paused", "stale"), entry("paused", "staler")]);
    sendLog();

    const ids = sent.flatMap((frame) => (frame.kind === "log" ? frame.entries.map(({ id }) => id) : []));
    expect(ids).toEqual(["m1"]);
  });

  it("asks a node that is linked after its term has begun", () => {
    const { copies, sent, report } = electing();
    report("b", undefined);
    copies.onLost("c");
    const begun = sent.length;

    copies.onFrame("c", "", { kind: "available", isAvailable: true, keeps: "room:*", view: viewOf("c") });
    expect(sent.slice(begun).map(({ kind }) => kind)).toContain("lead");
  });

  it("sends waiting pushes after the log, so that a node without one delivers them", () => {
    const { topic, copies, sent, report } = electing();
    copies.publish(topic, { id: "m1", data: new Uint8Array(1) }, () => {});
    report("b", undefined);
    report("c", undefined);

    const logs = sent.flatMap((frame) => (frame.kind === "log" ? [frame.entries.length] : []));
    expect(logs).toEqual([0, 0, 1, 1]);
  });

  it("answers no join before a second node knows the position of its empty log", () => {
    const { topic, copies, receive, report } = electing();
    let isAnswered = false;
    copies.catchUp(topic, undefined, () => {
      isAnswered = true;
    });
    report("b", undefined);
    report("c", undefined);
    expect(isAnswered).toBe(false);

    receive("b", { kind: "ack", at: { epoch: "new", offset: 0 } });
    expect(isAnswered).toBe(true);
  });
});

describe("a leader that is linked again with one node", () => {
  const empty = { epoch: "new", offset: 0 };

  /** `b` has returned and consented. The link with `c` seems open, but `c` may have closed it and begun another term. */
  function returning() {
    const node = electing();
    node.report("b", undefined);
    node.report("c", undefined);
    node.copies.onLost("b");
    node.sent.length = 0;

    node.announce("b");
    node.report("b", empty);
    node.copies.tick();
    node.announce("b");
    return node;
  }

  it("admits it only after the other nodes have answered a ping", () => {
    const { sent, announce } = returning();
    const isAdmitted = () => sent.some((frame) => frame.kind === "log" && frame.isCatchUp);
    expect(isAdmitted()).toBe(false);

    announce("c");
    expect(isAdmitted()).toBe(true);
  });

  it("delivers nothing at a position that another leader has used meanwhile", () => {
    const { topic, copies, told, receive, report, announce } = returning();
    copies.publish(topic, { id: "m1", data: new Uint8Array(1) }, () => {});
    receive("b", { kind: "ack", at: { epoch: "new", offset: 1 } });

    copies.onLost("c");
    announce("c");
    report("c", { epoch: "other", offset: 1 });
    expect(told).toEqual([]);
  });
});

describe("a leader whose link with a node without a log is new", () => {
  it.each(["b", "d"])("admits %s after a ping, and tells it what was published meanwhile", (peer) => {
    const { topic, copies, sent, report, announce } = electing();
    const publish = (id: string) => copies.publish(topic, { id, data: new Uint8Array(1) }, () => {});
    const catchUps = () => sent.filter((frame) => frame.kind === "log" && frame.isCatchUp);
    report("b", undefined);
    report("c", undefined);
    publish("m1");
    copies.onLost("b");
    sent.length = 0;

    const view = viewOf(peer);
    copies.onFrame(peer, "", { kind: "available", isAvailable: peer === "b", keeps: "room:*", view });
    report(peer, undefined);
    publish("m2");
    copies.tick();
    announce(peer);
    expect(catchUps()).toEqual([]);
    expect(sent).toContainEqual({
      kind: "log",
      epoch: "new",
      after: { epoch: "new", offset: 1 },
      entries: [],
    });

    announce("c");
    expect(catchUps()).toMatchObject([{ entries: [{ id: "m1" }, { id: "m2" }] }]);
  });
});

describe("a leader whose link with a node that has missed more than the log keeps is new", () => {
  it("admits it at once, because it wouldn't deliver what it had waited for", () => {
    const { topic, copies, sent, receive, report, announce } = electing("a", {
      ...defaultLimits,
      messages: 1,
    });
    report("b", undefined);
    report("c", undefined);
    copies.onLost("b");
    for (const id of ["m1", "m2"]) copies.publish(topic, { id, data: new Uint8Array(1) }, () => {});
    receive("c", { kind: "ack", at: { epoch: "new", offset: 2 } });
    sent.length = 0;

    announce("b");
    report("b", { epoch: "new", offset: 0 });
    expect(sent).toContainEqual(expect.objectContaining({ kind: "log", isCatchUp: true }));
  });
});

describe("a leader with a silent peer", () => {
  it("admits a follower at once if its link was checked before that peer fell silent", () => {
    const { copies, sent, report, announce } = electing();
    report("b", undefined);
    report("c", undefined);
    copies.onLost("b");
    announce("b");
    copies.tick();
    for (const peer of ["b", "c"]) announce(peer);
    copies.tick();
    sent.length = 0;

    report("b", { epoch: "new", offset: 0 });
    expect(sent).toContainEqual(expect.objectContaining({ kind: "log", isCatchUp: true }));
  });

  it("admits a follower whose link is older than the term, while another node starts", () => {
    const { topic, copies, sent, receive, report } = electing();
    receive("b", { kind: "follow", epoch: "new", isMember: false, at: undefined, entries: [] });
    report("c", undefined);
    copies.onFrame("d", "", { kind: "available", isAvailable: false, keeps: "room:*", view: viewOf("d") });
    copies.onFrame("d", topic, { kind: "follow", epoch: "new", isMember: false, at: undefined, entries: [] });
    sent.length = 0;

    report("b", undefined);
    expect(sent).toContainEqual(expect.objectContaining({ kind: "log", isCatchUp: true }));
  });
});

describe("a new node", () => {
  it("tells the last release that it can wait for its first log", () => {
    expect(electing().sent[0]).toMatchObject({ kind: "available", view: { canWaitForLog: true } });
  });

  it("isn't ready while a peer is linked with a node that it isn't linked with", () => {
    const { copies, announce } = electing();
    announce("c");
    announce("b", { linked: ["c", "d"] });
    expect(copies.isReady).toBe(false);

    announce("d");
    expect(copies.isReady).toBe(true);
  });
});

describe("a follower", () => {
  it("lets a client that is ahead wait while its leader is linked with a node that it isn't linked with", () => {
    const { topic, copies, receive, announce } = electing("b");
    const after = { epoch: "old", offset: 0 };
    receive("b", { kind: "log", epoch: "old", after, entries: [], terms: [after], isCatchUp: true });
    copies.onLost("c");

    const onReady = vi.fn();
    copies.catchUp(topic, "old-1", onReady);
    copies.tick();
    announce("b", { linked: ["c"] });
    expect(onReady).not.toHaveBeenCalled();

    announce("b", { linked: [] });
    expect(onReady).toHaveBeenCalledOnce();
  });
});

describe("a follower without a log", () => {
  const start = { epoch: "old", offset: 0 };
  const entries = ["m1", "m2", "m3"].map((id) => entry("old", id));
  const wholeLog = { kind: "log", after: start, entries, terms: [start], isCatchUp: true } as const;

  /** `b` has published `m2` and `m3` while this node waited. */
  function waiting() {
    const node = electing("b");
    for (const offset of [1, 2])
      node.receive("b", { kind: "log", epoch: "old", after: { epoch: "old", offset }, entries: [] });
    return node;
  }

  it("delivers no earlier messages", () => {
    const { told, receive } = electing("b");
    receive("b", { ...wholeLog, epoch: "old" });
    expect(told).toEqual([]);
  });

  it("delivers what was published while it waited", () => {
    const { told, receive } = waiting();
    receive("b", { ...wholeLog, epoch: "old" });
    expect(told).toEqual(["m2 at old-2", "m3 at old-3"]);
  });

  it("delivers it also if the log comes in another term", () => {
    const { copies, told, receive, announce } = waiting();
    copies.onLost("b");
    announce("b");

    receive("b", { ...wholeLog, epoch: "next" });
    expect(told).toEqual(["m2 at old-2", "m3 at old-3"]);
  });

  it("delivers the messages of a new log that began after the earlier one was lost", () => {
    const { told, receive } = waiting();
    receive("b", { kind: "log", epoch: "old", after: start, entries: [] });

    receive("b", { ...wholeLog, epoch: "old" });
    expect(told).toEqual(["m1 at old-1", "m2 at old-2", "m3 at old-3"]);
  });
});
