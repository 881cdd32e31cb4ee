import { describe, expect, it } from "vitest";
import type { NodeFrame } from "../../../src/history/replicated/frames.js";
import { TopicCopies } from "../../../src/history/replicated/topic-copies.js";
import { defaultLimits } from "../../../src/options/history-limits.js";

describe("a topic with clients on a node that does not know of its history", () => {
  it("sends the first message when that node can have become a member", () => {
    let now = 0;
    const sent: string[] = [];
    const host = {
      name: "n1",
      keeps: "room:*",
      now: () => now,
      createEpoch: () => "e1",
      send: (peer: string, _topic: string, frame: NodeFrame) => void sent.push(`${frame.kind} to ${peer}`),
      subscribed: () => ["old"],
      isSearching: () => false,
      deliver: () => {},
      missed: () => {},
    };
    const copies = new TopicCopies(host, defaultLimits);
    copies.onLinked("old");
    const view = { incarnation: "old", isLeaving: false, linked: [], missing: [], ping: 0, pong: 0 };
    copies.onFrame("old", "", { kind: "available", isAvailable: true, keeps: "hall:*", view });
    const after = { epoch: "e0", offset: 0 };
    copies.open("room:1");
    copies.onFrame("old", "room:1", { kind: "lead", epoch: "e0" });
    copies.onFrame("old", "room:1", {
      kind: "log",
      epoch: "e0",
      after,
      entries: [],
      terms: [],
      isCatchUp: true,
    });
    copies.publish("room:1", { id: "a", data: new Uint8Array(1) }, () => {});
    expect(sent).toContain("keep to old");
    expect(sent).not.toContain("push to old");
    now += 60;
    copies.onSubscribed("old", "room:1");
    now += 40;
    copies.tick();
    expect(sent).toContain("push to old");
  });
});
