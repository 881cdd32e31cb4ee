import { channel, createEndpoint, type Endpoint, error, socket } from "simurgh";
import { connect } from "simurgh/client";
import { createPublisher } from "simurgh/publisher";
import { expectTypeOf } from "vitest";
import { z } from "zod";

const stateful = channel<{ sold: { amount: number } }, { name: string }>().state(() => ({ amount: 0 }));

const auction = stateful
  .join(() => {})
  .action("bid", z.object({ amount: z.number() }), (room, { amount }, { name }) => {
    expectTypeOf(name).toEqualTypeOf<string>();
    if (amount <= room.state.amount) return error({ reason: "too low" });

    room.state.amount = amount;
    return { amount };
  })
  .internalAction("reset", (room) => {
    room.state.amount = 0;
  })
  .on("checked_bid", z.object({ amount: z.number() }), (ch, bid) => ch.call("bid", bid));

// @ts-expect-error an action is synchronous
stateful.action("bid", async () => ({}));
// @ts-expect-error a timer is synchronous
stateful.timer("close", async () => {});
// @ts-expect-error the change of a task is synchronous
stateful.task("mail", (task) => task.update(async () => {}));
// @ts-expect-error the channel does not send this event
stateful.timer("close", (room) => room.broadcast("closed", {}));
// @ts-expect-error the room has no such action
auction.on("other", (ch) => ch.call("typo"));
// @ts-expect-error a channel without state calls no actions
channel().on("other", (ch) => ch.call("bid"));
// @ts-expect-error a migration returns the new state
channel().state(() => ({ amount: 0 }), { version: 2, migrate: (old: { price: number }) => old });

const app = socket({ connect: () => ({ name: "Ada" }) }).channel("auction:*", auction);
const room = createEndpoint({ sockets: { "/socket": app } }).room("auction:1");

expectTypeOf(await room.state()).toEqualTypeOf<{ amount: number } | undefined>();
await room.call("reset");
// @ts-expect-error the action reads assigns
await room.call("bid", { amount: 1 });

const reply = await room.call("bid", { amount: 1 }, { assigns: { name: "Ada" } });
if (reply.status === "ok") expectTypeOf(reply.response).toEqualTypeOf<{ amount: number }>();
else expectTypeOf(reply.response.reason).toExtend<string>();

const page = connect<typeof app>("/socket").channel("auction:1");
expectTypeOf(await page.push("bid", { amount: 1 })).toEqualTypeOf<{ amount: number }>();
expectTypeOf(await page.push("checked_bid", { amount: 1 })).toEqualTypeOf<{ amount: number }>();
// @ts-expect-error clients cannot push an internal action
await page.push("reset");

expectTypeOf(page.state).toEqualTypeOf<{ amount: number } | undefined>();
page.on("room_gap", () => {});

await page.push("bid", { amount: 1 }, { optimistic: ({ amount }) => ({ amount: amount + 1 }) });
// @ts-expect-error an optimistic change returns a state
await page.push("bid", { amount: 1 }, { optimistic: () => ({ amount: "1" }) });

const viewed = socket({ connect: () => ({ name: "Ada" }) })
  .channel(
    "viewed:*",
    auction.view(({ amount }) => ({ hasBids: amount > 0 })),
  )
  .channel(
    "plain:*",
    channel().join(() => {}),
  );
const viewer = connect<typeof viewed>("/socket");

viewer.channel("viewed:1").onState((state) => expectTypeOf(state).toEqualTypeOf<{ hasBids: boolean }>());
expectTypeOf(viewer.channel("plain:1").state).toEqualTypeOf<undefined>();
// @ts-expect-error only a channel with state has gaps
viewer.channel("plain:1").on("room_gap", () => {});

const declared = connect<{ "game:*": { state: { turn: number } } }>("/socket").channel("game:1");
expectTypeOf(declared.state).toEqualTypeOf<{ turn: number } | undefined>();

const remote = createPublisher<typeof app>({ url: "http://127.0.0.1:4100", key: "" }).room("auction:1");
expectTypeOf(remote).toEqualTypeOf(room);
// @ts-expect-error no channel has this topic
createPublisher<typeof app>({ url: "http://127.0.0.1:4100", key: "" }).room("auctoin:1");
await createPublisher({ url: "http://127.0.0.1:4100", key: "" }).room("any").call("any", { amount: 1 });

// The function of an application returns an `Endpoint`, whatever its actions reply.
const varied = stateful
  .join(() => {})
  .action("start", z.object({ at: z.number() }), () => {})
  .action("stop", () => {})
  .action("refuse", () => error({ code: 7 }));
const variedApp = socket({ connect: () => ({ name: "Ada" }) }).channel("varied:*", varied);
createEndpoint({ sockets: { "/socket": variedApp } }) satisfies Endpoint;
createEndpoint({ sockets: { "/socket": app } }) satisfies Endpoint;
