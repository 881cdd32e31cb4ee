import {
  type ActionReply,
  channel,
  createEndpoint,
  error,
  type Member,
  type Room,
  socket,
  type Task,
} from "simurgh";
import { expectTypeOf } from "vitest";
import { z } from "zod";

const load = async (topic: string) => (topic === "game:1" ? { round: 0 } : undefined);

const lobby = channel()
  .state(() => ({ finished: 0 }))
  .join(() => {})
  .internalAction("count", z.object({ by: z.number() }), (room, { by }) => {
    room.state.finished += by;
  })
  .on("open", (): Promise<ActionReply<{ round: number }>> => endpoint.room("game:1").call("deal"));

const game = channel<object, { name: string }>()
  .state(async (topic) => (await load(topic)) ?? error({ reason: "no such game" }))
  .join(() => {})
  .enter((room, member) => {
    expectTypeOf(room.state).toEqualTypeOf<{ round: number }>();
    expectTypeOf(member).toEqualTypeOf<Member<{ name: string }>>();
  })
  .leave({ afterMs: 1 }, (room) => room.end())
  .internalAction("deal", (room) => ({ round: ++room.state.round }))
  .task("report", { retryMs: 1 }, async (task) => {
    await endpoint.room("lobby").call("count", { by: 1 });
    await task.update(
      (room) => void expectTypeOf(room.members[0]?.assigns.name).toEqualTypeOf<string | undefined>(),
    );
  })
  .view((_state, _assigns, { member }) => ({ name: member.assigns.name }));

const app = socket({ connect: () => ({ name: "Ada" }) })
  .channel("lobby", lobby)
  .channel("game:*", game);
const endpoint = createEndpoint({ sockets: { "/socket": app } });

// Callbacks that name the types without members still fit.
game.timer("plain", (room: Room<{ round: number }, object>) => room.end());
game.task("plain", async (task: Task<{ round: number }, object>) => task.state);

// A function can define rooms for any state.
export const roomOf = <State extends { n: number }>(initial: () => State) =>
  channel()
    .state(initial)
    .action("add", (room) => void room.state.n++);

// @ts-expect-error enter is synchronous
lobby.enter(async () => {});
// @ts-expect-error leave is synchronous
lobby.leave(async () => {});
// @ts-expect-error idle is synchronous
lobby.idle(async () => {});

declare const topic: string;

const reply = await endpoint.room(topic).call("deal", {}, { only: "existing" });
if (reply.status === "ok") expectTypeOf(reply.response).toEqualTypeOf<{ round: number }>();

// @ts-expect-error no room has this action
await endpoint.room(topic).call("typo");
// @ts-expect-error the payload does not fit the action
await endpoint.room(topic).call("count", { by: "one" });
// @ts-expect-error this room lacks the action
await endpoint.room("lobby").call("deal");

// A state can have the fields of a reply.
channel()
  .state(() => ({ status: "open", response: 0 }))
  .timer(
    "close",
    (room) => void expectTypeOf(room.state).toEqualTypeOf<{ status: string; response: number }>(),
  );

// `join`, `enter` and the initializer refuse with `error(…)`.
declare const isAllowed: boolean;
declare function findRow(): Promise<{ id: number } | null>;
interface Profile {
  name: string;
}
declare const profile: Profile;
const seats = channel().state(() => ({ seats: 0 }));

// @ts-expect-error: a boolean
channel().join(() => isAllowed);
// @ts-expect-error: a boolean
channel().join(z.object({}), async () => isAllowed && profile);
// @ts-expect-error: null
channel().join(findRow);
// @ts-expect-error: a Response
channel().join(() => new Response(null, { status: 403 }));
// @ts-expect-error: a boolean
seats.enter(() => isAllowed);
// @ts-expect-error: null
seats.enter(() => (isAllowed ? profile : null));
// @ts-expect-error: a Response
seats.enter(() => new Response(null, { status: 403 }));
// @ts-expect-error: null
channel().state(findRow);
// @ts-expect-error: undefined
channel().state(load);

channel().join(async () => (isAllowed ? profile : error()));
seats.enter((room) => room.state.seats++);
channel().state((): Profile | null => null);
channel()
  .state(async () => (await findRow()) ?? error())
  .enter((room) => void expectTypeOf(room.state).toEqualTypeOf<{ id: number }>());
