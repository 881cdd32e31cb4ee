import { channel, error, type Payload, reply, socket, stop } from "simurgh";

/** Accepts all connections. `user` in the params gives the connection an id. */
export const clients = socket({
  connect: ({ params }) => ({ user: params.user }),
  id: ({ assigns: { user } }) => (typeof user === "string" ? `user:${user}` : undefined),
});

/** The channel of the recorded transcripts, with an event for each kind of message. */
export const room = channel<{
  shout: object;
  secret: object;
  n: { i: number };
  thumb: Uint8Array;
  frame: Uint8Array;
}>()
  .join((ch) => {
    if (ch.topic === "room:denied") return error({ reason: "unauthorized" });
    if (ch.topic === "room:raise") throw new Error("the join of room:raise");
    return {};
  })
  .on("ping", (_ch, payload) => payload)
  .on("shout", (ch, payload) => {
    ch.broadcast("shout", toObject(payload));
  })
  .on("shout_from", (ch, payload) => {
    ch.broadcastFrom("shout", toObject(payload));
  })
  .on("secret", (ch, payload) => {
    ch.broadcast("secret", toObject(payload));
  })
  .on("push1", (ch) => {
    ch.push("n", { i: 1 });
    return {};
  })
  .on("q", () => reply("queued", [1, 2]))
  .on("stop", () => stop("normal", { bye: true }))
  .on("fail", () => stop("broken", { bye: true }))
  .on("crash", () => {
    throw new Error("the crash that was asked for");
  })
  .on("chunk", (ch) => {
    ch.push("thumb", new Uint8Array([0, 1]));
    return new Uint8Array([1, 2, 3, 4]);
  })
  .on("frame", (ch) => {
    ch.broadcast("frame", new Uint8Array([255]));
  })
  .onOther(crashLikePhoenix)
  .intercept("secret", (ch, payload) => {
    ch.push("secret", { ...payload, for: "u" });
  });

/** Phoenix has no clause of `handle_in` for such an event, so the channel crashes. */
export function crashLikePhoenix(_ch: unknown, event: string): never {
  throw new Error(`no handler for ${JSON.stringify(event)}`);
}

/** Broadcasts are objects. The transcripts have no others. */
function toObject(payload: Payload): object {
  return typeof payload === "object" && payload !== null ? payload : {};
}
