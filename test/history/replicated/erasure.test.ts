import { describe, expect, it } from "vitest";
import { tombstoneIdPrefix } from "../../../src/history/log/gaps.js";
import { tickMs } from "../../../src/history/replicated/cluster.js";
import type { HistoryHost } from "../../../src/history/replicated/host.js";
import { TopicCopies } from "../../../src/history/replicated/topic-copies.js";
import { defaultLimits } from "../../../src/options/history-limits.js";

const names = ["a", "b", "c"];
const topic = "room:1";
const limits = { ...defaultLimits, ttlMs: 3_600_000 };

/** Three linked nodes. */
function startCluster() {
  const frames: (() => void)[] = [];
  let nowMs = 0;
  let epochs = 0;
  let cutOff: string | undefined;

  const hostOf = (name: string): HistoryHost => ({
    name,
    keeps: "room:*",
    now: () => nowMs,
    createEpoch: () => `e${++epochs}`,
    isSearching: () => false,
    subscribed: () => [],
    send: (peer, of, frame) =>
      void frames.push(() => {
        if (name !== cutOff && peer !== cutOff) node(peer).onFrame(name, of, frame);
      }),
    deliver: () => {},
    missed: () => {},
  });
  const nodes = new Map(names.map((name) => [name, new TopicCopies(hostOf(name), limits)]));
  const node = (name: string) => nodes.get(name) ?? expect.fail();

  /** Lets more time pass than a node waits for a missing one. */
  function settle(): void {
    for (const untilMs = nowMs + 7_000; nowMs < untilMs; nowMs += tickMs) {
      for (const one of nodes.values()) one.tick();
      while (frames.length > 0) frames.shift()?.();
    }
  }

  function changeLinks(name: string, change: "onLinked" | "onLost"): void {
    for (const peer of names.filter((other) => other !== name)) {
      node(name)[change](peer);
      node(peer)[change](name);
    }
    // A lost link also loses what is on its way.
    cutOff = change === "onLost" ? name : undefined;
    settle();
  }

  function publish(name: string, id: string, bytes = 1): void {
    const answers: boolean[] = [];
    node(name).publish(topic, { id, data: new Uint8Array(bytes) }, (isKept) => answers.push(isKept));
    settle();
    expect(answers).toEqual([true]);
  }

  function idsOn(name: string): string[] {
    node(name).open(topic);
    settle();
    return node(name)
      .replay(topic, "-50")
      .messages.map(({ id }) => id);
  }

  for (const name of names) for (const peer of names) if (peer !== name) node(name).onLinked(peer);
  settle();
  return { changeLinks, publish, idsOn };
}

describe.each([false, true])("an erasure during a split, with new messages on both sides: %s", (hasNews) => {
  const roles = names.flatMap((cutOff) => names.map((eraser) => ({ cutOff, eraser })));

  it.each(roles)("holds afterwards if $cutOff was cut off, and $eraser has erased", ({ cutOff, eraser }) => {
    const { changeLinks, publish, idsOn } = startCluster();
    publish("a", "private");

    changeLinks(cutOff, "onLost");
    publish(eraser, `${tombstoneIdPrefix}1`, 0);
    if (hasNews) for (const name of names) for (const n of [1, 2, 3]) publish(name, `${name}${n}`);
    changeLinks(cutOff, "onLinked");

    publish(cutOff, "later");
    for (const name of names) expect(idsOn(name)).toEqual(["later"]);
  });
});
