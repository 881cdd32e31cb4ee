/** The client derives its types from the server. `tsc -p test/tsconfig.json` checks this file. */

import { expectTypeOf } from "vitest";
import { z } from "zod";
import { type ChannelError, connect, type Issue } from "../../src/client.js";
import { channel, error, reply, socket, stop } from "../../src/index.js";
import { useChannel, useConnectionStatus, useEvent, usePresence } from "../../src/react.js";

interface Message {
  readonly body: string;
  readonly at: Date;
}

const room = channel<{ new_msg: Message; bytes: Uint8Array }>()
  .join(z.object({ since: z.number().default(0) }), (ch, { since }) =>
    ch.topic === "room:secret" ? error({ reason: "unauthorized" }) : { since, at: new Date() },
  )
  .on("new_msg", z.object({ body: z.string() }), (_ch, { body }) => ({ length: body.length, at: new Date() }))
  .on("typing", z.object({ typing: z.boolean() }), () => {})
  .on("maybe", async () => (Math.random() > 0.5 ? reply("busy", { n: 1 }) : { list: [new Date()] }))
  .on("end", () => stop("normal", { done: true }));
const vault = channel().join(z.object({ code: z.string() }), () => {});
const app = socket().channel("room:*", room).channel("vault", vault);
type App = typeof app;

const client = connect<App>("/socket", { token: async () => "token" });
const lobby = client.channel("room:lobby");

export async function validUses(): Promise<void> {
  expectTypeOf(await lobby.join({ since: 5 })).toEqualTypeOf<{ since: number; at: string }>();
  await lobby.join();
  await lobby.join(() => ({ since: 5 }));
  expectTypeOf(await lobby.push("new_msg", { body: "x" })).toEqualTypeOf<{ length: number; at: string }>();
  // The handler returns nothing.
  expectTypeOf(await lobby.push("typing", { typing: true })).toEqualTypeOf<undefined>();
  expectTypeOf(await lobby.push("maybe")).toEqualTypeOf<{ list: string[] }>();
  expectTypeOf(await lobby.push("end")).toEqualTypeOf<{ readonly done: true }>();
  lobby.on("new_msg", (message) =>
    expectTypeOf(message).toEqualTypeOf<{ readonly body: string; readonly at: string }>(),
  );
  lobby.on("bytes", (bytes) => expectTypeOf(bytes).toEqualTypeOf<ArrayBuffer>());
  const name: string = "any";
  client.channel(`room:${name}`);
  await client.channel("vault").join({ code: "1" });
}

const kept = channel<{ new_msg: Message; typing: object }>()
  .history("new_msg")
  .join(z.object({ name: z.string() }), () => {});
const keeping = socket().channel("room:*", kept).channel("vault", vault);
const resuming = connect<typeof keeping>("/socket");

export async function historyUses(): Promise<void> {
  // `since` is not required.
  await resuming.channel("room:lobby").join({ name: "Ada" });
  const resumed = resuming.channel("room:lobby");
  await resumed.join({ name: "Ada", since: "-50" });
  resumed.on("history", ({ recovered, count }) => {
    expectTypeOf(recovered).toEqualTypeOf<boolean>();
    expectTypeOf(count).toEqualTypeOf<number>();
  });
  await resuming.channel("vault").join({ code: "1" });
}

export function ResumedRoom(): void {
  const resumed = useChannel(resuming, "room:lobby", { name: "Ada", since: "" });
  useEvent(resumed, "history", ({ recovered }) => expectTypeOf(recovered).toEqualTypeOf<boolean>());
}

export function invalidHistoryUses(): void {
  // @ts-expect-error: `since` is a string or a number
  resuming.channel("room:lobby").join({ name: "Ada", since: true });
  // @ts-expect-error: this channel has no history
  resuming.channel("vault").on("history", () => {});
}

export function errors(refused: ChannelError): void {
  expectTypeOf(refused.reason).toEqualTypeOf<string | undefined>();
  expectTypeOf(refused.issues).toEqualTypeOf<readonly Issue[]>();
}

export function invalidUses(): void {
  // @ts-expect-error: the topic is misspelt
  client.channel("rooms:lobby");
  // @ts-expect-error: params have another type
  lobby.join({ since: "5" });
  // @ts-expect-error: unknown param
  lobby.join({ until: 5 });
  // @ts-expect-error: params are missing
  client.channel("vault").join();
  // @ts-expect-error: the event is misspelt
  lobby.push("new_mgs", { body: "x" });
  // @ts-expect-error: the payload has another type
  lobby.push("new_msg", { body: 5 });
  // @ts-expect-error: the payload is missing
  lobby.push("new_msg");
  // @ts-expect-error: the payload has an unknown field
  lobby.push("new_msg", { body: "x", extra: 1 });
  // @ts-expect-error: the server does not send this event
  lobby.on("typing", () => {});
  // @ts-expect-error: the client receives dates as strings
  lobby.on("new_msg", ({ at }) => at.getTime());
}

export function Components(): void {
  const joined = useChannel(client, "room:lobby", { since: 1 });
  expectTypeOf(joined.reply).toEqualTypeOf<{ since: number; at: string } | undefined>();
  expectTypeOf(joined.error).toEqualTypeOf<ChannelError | undefined>();
  expectTypeOf(useConnectionStatus(client)).toEqualTypeOf<"connecting" | "open" | "closed">();
  expectTypeOf(usePresence<{ device: string }>(joined)[0]?.metas[0]?.device).toEqualTypeOf<
    string | undefined
  >();
  useEvent(joined, "new_msg", ({ at }) => expectTypeOf(at).toBeString());
  expectTypeOf(joined.push("typing", { typing: true })).toEqualTypeOf<Promise<undefined>>();
  // @ts-expect-error: the event is misspelt
  useEvent(joined, "new_mgs", () => {});
  // @ts-expect-error: the topic is misspelt
  useChannel(client, "rooms:lobby");
  // @ts-expect-error: params have another type
  useChannel(client, "room:lobby", { since: "1" });
  // @ts-expect-error: params are missing
  useChannel(client, "vault");
}
