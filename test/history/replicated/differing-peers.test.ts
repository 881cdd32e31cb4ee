import { expect, it } from "vitest";
import { TopicCopies } from "../../../src/history/replicated/topic-copies.js";
import { defaultLimits } from "../../../src/options/history-limits.js";
import { topicLedBy } from "../../support/history/topic-leader.js";

it("asks a node that keeps other events to follow a topic that this node only broadcasts to", () => {
  const topic = topicLedBy("leader", ["self", "leader", "old"]);
  const subscribed: string[] = [];
  const askedToKeep: string[] = [];
  const copies = new TopicCopies(
    {
      name: "self",
      keeps: "room:*",
      now: () => 0,
      createEpoch: () => "new",
      isSearching: () => false,
      subscribed: () => subscribed,
      send: (peer, _topic, { kind }) => void (kind === "keep" && askedToKeep.push(peer)),
      deliver: () => {},
      missed: () => {},
    },
    defaultLimits,
  );
  for (const [name, keeps] of Object.entries({ leader: "room:*", old: "hall:*" })) {
    const view = { incarnation: name, isLeaving: false, linked: [], missing: [], ping: 0, pong: 0 };
    copies.onFrame(name, "", { kind: "available", isAvailable: true, keeps, view });
  }
  copies.open(topic);
  copies.close(topic);
  subscribed.push("old");
  copies.onSubscribed("old", topic);

  copies.publish(topic, { id: "m1", data: new Uint8Array(1) }, () => {});

  expect(askedToKeep).toContain("old");
});
