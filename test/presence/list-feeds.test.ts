import { expect, it, onTestFinished, vi } from "vitest";
import { ListFeeds } from "../../src/presence/list-feeds.js";
import { ListSnapshot } from "../../src/presence/list-snapshot.js";
import { asText } from "../../src/presence/state/text-entry.js";
import { systemClock } from "../../src/system/clock.js";

it.each([
  ["keeps skipping small values", 10, 1],
  ["holds on to outdated large values only for a while", 30_000, 2],
])("a reader that stays behind %s", (_what, length, lists) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());

  const entry = asText({ topic: "doc", key: "ada", clock: 2, ref: "r", meta: { text: "x".repeat(length) } });
  const feeds = new ListFeeds(
    systemClock,
    () => new ListSnapshot(new Map([["ada", [entry]]]), { keys: 1, metas: 1 }, false),
  );
  const sent: ListSnapshot[] = [];
  feeds.add("doc", {
    isBehind: true,
    get seen() {
      return sent.at(-1);
    },
    send: (list) => void sent.push(list),
  });

  feeds.changed("doc");
  vi.advanceTimersByTime(9_000);
  expect(sent).toHaveLength(1);

  vi.advanceTimersByTime(60_000);
  expect(sent).toHaveLength(lists);
});
