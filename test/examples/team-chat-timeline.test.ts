import { describe, expect, it } from "vitest";
import { type Message, pageSize } from "../../examples/team-chat/src/shared.js";
import {
  addChanges,
  addLive,
  addOlder,
  messagesOf,
  startTimeline,
} from "../../examples/team-chat/src/web/timeline.js";

function message(seq: number, version = seq): Message {
  return { chatId: "launch", id: `id ${seq}`, seq, version, author: "ada", body: `v${version}`, sentAtMs: 0 };
}

/** A full page that ends before `seq`, newest first. */
const pageBefore = (seq: number) => Array.from({ length: pageSize }, (_, index) => message(seq - 1 - index));

describe("the team chat's timeline", () => {
  it("keeps its version at a gap, until the missing change has arrived", () => {
    const withGap = addLive(startTimeline(1, [message(1)]), message(3));
    expect(withGap.version).toBe(1);

    const whole = addChanges(withGap, 3, [message(2), message(3)]);
    expect(messagesOf(whole)).toEqual([message(1), message(2), message(3)]);
    expect(addLive(whole, message(4)).version).toBe(4);
  });

  it("reaches the chat's version with the last page, even if that change has no row", () => {
    const fullPage = pageBefore(52).toReversed();
    const timeline = addChanges(startTimeline(1, [message(1)]), 60, fullPage);
    expect(timeline.version).toBe(51);

    expect(addChanges(timeline, 60, []).version).toBe(60);
  });

  it("ignores a repeated event after the message has changed", () => {
    const timeline = addLive(startTimeline(2, [message(1, 2)]), message(1));

    expect(timeline.version).toBe(2);
    expect(messagesOf(timeline)).toEqual([message(1, 2)]);
  });

  it("shows an edit that overtakes its page once that page has arrived", () => {
    const edited = addLive(startTimeline(200, pageBefore(201)), message(150, 201));
    expect(messagesOf(edited)[0]).toEqual(message(151));

    const scrolled = addOlder(edited, 151, pageBefore(151));
    expect(messagesOf(scrolled)).toHaveLength(100);
    expect(messagesOf(scrolled)).toContainEqual(message(150, 201));
  });

  it("drops an older page that was requested before it started over", () => {
    const timeline = startTimeline(900, pageBefore(901));

    expect(messagesOf(addOlder(timeline, 151, pageBefore(151)))).toEqual(messagesOf(timeline));
  });
});
