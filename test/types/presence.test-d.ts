/** The types of presence. `tsc -p test/tsconfig.json` checks this file. */

import { expectTypeOf } from "vitest";
import { channel, createEndpoint, type Presence, type Presences, presence, socket } from "../../src/index.js";
import type { AnyEvents } from "../support/channels/any-events.js";

type Meta = { device: "phone" | "desktop"; typing?: boolean };

// Without `fetch`, the type has no second parameter.
const people: Presence<Meta> = presence<Meta>();
const slow = presence<Meta, { name: string }>({
  fetch: async (_topic, presences) => {
    const entries = Object.entries(presences);
    return Object.fromEntries(entries.map(([key, entry]) => [key, { ...entry, name: key }]));
  },
});

const room = channel<AnyEvents>().join((ch) => {
  ch.afterJoin(() => {
    const result = people.track(ch, "ann", { device: "phone" });
    if (!result.ok) expectTypeOf(result.reason).toExtend<string>();
    people.update(ch, "ann", (meta) => {
      expectTypeOf(meta.device).toEqualTypeOf<"phone" | "desktop">();
      expectTypeOf(meta.phx_ref).toEqualTypeOf<string>();
      return { ...meta, typing: true };
    });
    // @ts-expect-error: unknown device
    people.track(ch, "ann", { device: "fridge" });
    // @ts-expect-error: a meta is an object
    people.track(ch, "ann", "phone");
    // @ts-expect-error: keys are strings
    people.track(ch, 7, { device: "phone" });
    expectTypeOf(people.list(ch)).toEqualTypeOf<Presences<Meta>>();
    expectTypeOf(people.getByKey(ch, "ann")?.metas[0]?.device).toEqualTypeOf<
      "phone" | "desktop" | undefined
    >();
    expectTypeOf(people.count(ch).keys).toEqualTypeOf<number>();
  });
});

export async function reads(): Promise<void> {
  expectTypeOf(slow.list("room:1")).toEqualTypeOf<Promise<Presences<Meta, { name: string }>>>();
  expectTypeOf((await slow.getByKey("room:1", "ann"))?.name).toEqualTypeOf<string | undefined>();
  expectTypeOf((await slow.page("room:1", { limit: 10 })).next).toEqualTypeOf<string | undefined>();
  expectTypeOf(slow.count("room:1").metas).toEqualTypeOf<number>();
}

createEndpoint({
  sockets: { "/socket": socket().channel("room:*", room) },
  presence: [people, slow],
});

// @ts-expect-error: keysMax is a number
presence({ topics: { "room:*": { keysMax: "all" } } });
