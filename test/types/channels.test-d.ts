/** The types of sockets, channels and endpoints. `tsc -p test/tsconfig.json` checks this file. */

import { expectTypeOf } from "vitest";
import { z } from "zod";
import {
  channel,
  createEndpoint,
  type Endpoint,
  error,
  type Payload,
  refuse,
  reply,
  socket,
  stop,
} from "../../src/index.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";

interface User {
  user: string;
  role: "guest" | "admin";
}

const users = socket({
  connect: async ({ params }): Promise<User | ReturnType<typeof refuse>> =>
    typeof params.user === "string" ? { user: params.user, role: "guest" } : refuse(),
  id: ({ assigns }) => {
    expectTypeOf(assigns).toEqualTypeOf<User>();
    return `user:${assigns.user}`;
  },
});
expectTypeOf<AssignsOf<typeof users>>().toEqualTypeOf<User>();

interface Typing {
  user: string;
}

const room = channel<
  { new_msg: { body: string; from: string }; typing: Typing; blob: Uint8Array },
  User & { sent?: number }
>()
  .join(z.object({ since: z.coerce.date() }), (ch, params) => {
    expectTypeOf(params).toEqualTypeOf<{ since: Date }>();
    expectTypeOf(ch.assigns.user).toBeString();
    ch.afterJoin(() => ch.push("new_msg", { body: params.since.toISOString(), from: ch.assigns.user }));
    return ch.assigns.role === "admin" ? { hello: ch.topic } : error({ reason: "unauthorized" });
  })
  .on(
    "new_msg",
    z.object({ body: z.string() }).transform(({ body }) => ({ body, length: body.length })),
    (ch, payload) => {
      expectTypeOf(payload).toEqualTypeOf<{ body: string; length: number }>();
      ch.assigns.sent = (ch.assigns.sent ?? 0) + payload.length;
      ch.broadcast("new_msg", { body: payload.body, from: ch.assigns.user });
      ch.broadcastFrom("typing", { user: ch.assigns.user }, "room:lobby");
      ch.push("blob", new Uint8Array(1));
    },
  )
  .on("ping", (_ch, payload) => {
    expectTypeOf(payload).toEqualTypeOf<Payload>();
    return payload;
  })
  .on("later", async (ch) => {
    ch.socketRef()?.reply(reply("done", [1, 2]));
    return stop("normal", {});
  })
  .on("bytes", () => new Uint8Array(2))
  .on("count", () => 5)
  .on("list", async () => ["a", null, true])
  .on("nothing", () => {})
  .onOther((_ch, event, payload) => {
    expectTypeOf(event).toBeString();
    return { event, payload };
  })
  .intercept("new_msg", (ch, payload) => {
    expectTypeOf(payload).toEqualTypeOf<{ body: string; from: string }>();
    if (payload.from !== ch.assigns.user) ch.push("new_msg", payload);
  })
  .info((_ch, message) => {
    expectTypeOf(message).toBeUnknown();
  })
  .terminate((ch, reason) => {
    if (reason.kind === "stopped") expectTypeOf(reason.reason).toBeString();
    if (reason.kind === "crashed") expectTypeOf(reason.error).toBeUnknown();
    // @ts-expect-error: unknown reason
    if (reason.kind === "unknown") ch.stop();
  });

/** A channel without declared events cannot send any. */
channel()
  .join(() => {})
  .on("go", (ch) => {
    // @ts-expect-error: no event is declared
    ch.push("anything", {});
    // @ts-expect-error: no event is declared
    ch.broadcast("anything", {});
    // @ts-expect-error: this socket has no assigns
    return { user: ch.assigns.user };
  });

/** Events can have any name, but payloads must be JSON objects or bytes. */
const free = channel<AnyEvents>()
  .join(() => {})
  .on("go", (ch) => {
    ch.push("anything", { a: [1] });
    ch.push("anything", new Uint8Array(1));
    const typing: Typing = { user: "ann" };
    ch.broadcast("anything", typing);
    // @ts-expect-error: a payload is not an array
    ch.push("anything", [1, 2]);
    // @ts-expect-error: a payload is not a string
    ch.push("anything", "text");
    // @ts-expect-error: a payload is not a Map, which JSON writes as `{}`
    ch.broadcast("anything", new Map([["a", 1]]));
    // @ts-expect-error: a payload is not a function
    ch.broadcastFrom("anything", () => 1);
    // @ts-expect-error: a payload is not a promise
    ch.broadcast("anything", Promise.resolve({ a: 1 }));
  });

channel<{ new_msg: { body: string } }, User>()
  .join(() => {})
  .on("wrong", (ch) => {
    // @ts-expect-error: the event is misspelt
    ch.push("new_mgs", { body: "x" });
    // @ts-expect-error: the payload has another type
    ch.push("new_msg", { body: 5 });
    // @ts-expect-error: the payload lacks a field
    ch.broadcast("new_msg", {});
    // @ts-expect-error: the payload has an unknown field
    ch.broadcastFrom("new_msg", { body: "x", extra: 1 });
    // @ts-expect-error: `await` is missing
    ch.broadcast("new_msg", Promise.resolve({ body: "x" }));
    // @ts-expect-error: the assigns have no such field
    ch.assigns.password;
    // @ts-expect-error: unknown role
    ch.assigns.role = "king";
    // @ts-expect-error: the topic cannot be changed
    ch.topic = "room:2";
  })
  // @ts-expect-error: only events that the channel sends can be intercepted
  .intercept("unknown", () => {})
  // @ts-expect-error: the payload has the type of the event
  .intercept("new_msg", (_ch, payload: { body: number }) => payload);

// Replies must be JSON values or bytes.
const replies = channel().join(() => {});
// @ts-expect-error: JSON cannot write a bigint
replies.on("big", () => 1n);
// @ts-expect-error: the status of a reply is a string
replies.on("status", () => reply(5));
// @ts-expect-error: the reason of a stop is a string
replies.on("reason", () => stop(5));
// @ts-expect-error: JSON cannot write functions
replies.on("call", () => error(() => 1));
// @ts-expect-error: `await` is missing
replies.on("late", () => error(Promise.resolve({})));

// @ts-expect-error: the payload has the output type of the schema
replies.on("new_msg", z.object({ body: z.string() }), (_ch, payload: { body: number }) => payload.body);
// @ts-expect-error: the params have the output type of the schema
channel().join(z.object({ n: z.number() }), (_ch, { n }) => n.length);
// @ts-expect-error: a handler is missing
replies.on("new_msg", z.object({ body: z.string() }));

// The socket must have all assigns that its channels need.
users.channel("room:*", room).channel("free:*", free).channel("vip:*", room, { role: "admin", sent: 5 });
// @ts-expect-error: the channel needs assigns, and this socket has none
socket().channel("room:*", room);
// @ts-expect-error: the route has only some of the needed assigns
socket().channel("room:*", room, { role: "admin" });
socket().channel("room:*", room, { user: "ann", role: "admin" });
// @ts-expect-error: unknown role
users.channel("room:*", room, { role: "king" });
// @ts-expect-error: an object is not a channel
users.channel("room:*", { join: () => ({}) });

// @ts-expect-error: `connect` returns assigns or refuse()
socket({ connect: () => true });
// @ts-expect-error: an id is a string
socket({ id: () => 5 });
socket({ id: () => undefined });

const both = socket({
  connect: ({ authToken, params }) => (params.guest === "yes" ? { user: undefined } : { user: authToken }),
});
channel<AnyEvents, AssignsOf<typeof both>>().join((ch) => {
  expectTypeOf(ch.assigns.user).toEqualTypeOf<string | undefined>();
  return {};
});

declare const anyEndpoint: Endpoint;
anyEndpoint.broadcast("room:1", "new_msg", { body: "x" });
// @ts-expect-error: a payload is not an array
anyEndpoint.broadcast("room:1", "new_msg", [1]);
// @ts-expect-error: a payload is not a string
anyEndpoint.localBroadcast("room:1", "new_msg", "x");

const endpoint = createEndpoint({ sockets: { "/socket": users.channel("room:*", room) } });
endpoint.broadcast("room:1", "typing", { user: "ann" });
endpoint.broadcast("news:1", "anything", { free: true });
// @ts-expect-error: the event is misspelt
endpoint.broadcast("room:1", "typin", { user: "ann" });
// @ts-expect-error: the payload has another type
endpoint.localBroadcast("room:1", "typing", { user: 5 });
