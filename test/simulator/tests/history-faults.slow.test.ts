import { describe, expect, it } from "vitest";
import type { NodeFrame, View } from "../../../src/history/replicated/frames.js";
import { HistoryWorld } from "../history/history-world.js";
import { nothing, type Spoil } from "../history/spoil.js";

/** Runs seeds until one has a violation. */
function firstViolation(spoil: Spoil, count: number): string | undefined {
  for (let seed = 1; seed <= count; seed++) {
    const { violation } = new HistoryWorld({ seed, spoil }).run();
    if (violation !== undefined) return violation;
  }
  return undefined;
}

/** Replaces the frames of one kind. */
const replacing =
  <Kind extends NodeFrame["kind"]>(
    kind: Kind,
    replace: (frame: Extract<NodeFrame, { kind: Kind }>) => readonly NodeFrame[],
  ): Spoil["send"] =>
  (frame) =>
    // The comparison selects the type.
    frame.kind === kind ? replace(frame as Extract<NodeFrame, { kind: Kind }>) : [frame];

/** Changes how nodes say that they see the cluster. */
const announcing = (change: Partial<View>) =>
  replacing("available", (frame) => [{ ...frame, view: frame.view && { ...frame.view, ...change } }]);

/** Acknowledges messages before they arrive. */
const acknowledge: Spoil["forge"] = (frame) => {
  if (frame.kind !== "log" || frame.epoch === undefined || frame.entries.length === 0) return [];
  return [{ kind: "ack", at: { epoch: frame.epoch, offset: frame.after.offset + frame.entries.length } }];
};

/** Sends the consent of a node that has not received the request. */
const agree: Spoil["forge"] = (frame) => {
  if (frame.kind !== "lead") return [];
  return [{ kind: "follow", epoch: frame.epoch, isMember: false, at: undefined, entries: [] }];
};

let pushes = 0;

const faults: readonly (readonly [name: string, spoil: Partial<Spoil>])[] = [
  ["changes the id of a repeated push", { id: (id) => `${id}/${++pushes}` }],
  ["sends messages to clients before two nodes have them", { forge: acknowledge }],
  ["starts a leader without the consent of every linked node", { forge: agree }],
  [
    "does not copy the messages of other nodes to a new leader",
    { send: replacing("follow", (frame) => [{ ...frame, at: undefined }]) },
  ],
  ["begins a term before it is linked with all nodes", { send: announcing({ linked: [] }) }],
  ["answers a client that is ahead without asking the other nodes", { send: announcing({ pong: 1e9 }) }],
  ["does not report missed messages to clients", { tellsMissed: false }],
  ["is ready before the other nodes rely on it", { waitsUntilReady: false }],
  ["stops a node before it has handed over", { waitsForHandover: false }],
];

describe("the simulator detects a history that", () => {
  it.each(faults)("%s", (_, spoil) => {
    // The rarest violation needs about 200 seeds.
    expect(firstViolation({ ...nothing, ...spoil }, 2_000)).toBeDefined();
  });
});
