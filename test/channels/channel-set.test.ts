import fc from "fast-check";
import { expect, it } from "vitest";
import { ChannelSet } from "../../src/channels/delivery/channel-set.js";

it("a set of channels has the same content as a map by topic", () => {
  const step = fc.tuple(fc.boolean(), fc.constantFrom("a", "b", "c"));
  fc.assert(
    fc.property(fc.array(step), (steps) => {
      const [set, map] = [new ChannelSet(), new Map<string, object>()];
      for (const [adds, topic] of steps) {
        const channel = { topic };
        if (adds) set.add(channel);
        else set.delete(topic);
        if (adds) map.set(topic, channel);
        else map.delete(topic);
        expect([...set]).toEqual([...map.values()]);
        expect([set.size, set.get(topic)]).toEqual([map.size, map.get(topic)]);
      }
    }),
  );
});
