// server.ts
import type { Member, MemberRoom } from "simurgh";
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";
import { type Assigns, gameChannel } from "./game.js";

type Seat = { name: string; gameId: string; status: "open" | "starting" | "ready" };
type Lobby = { seats: Seat[] };
type LobbyRoom = MemberRoom<Lobby, object, Assigns>;

const oneGame = z.object({ gameId: z.uuid() });
const seatOf = ({ seats }: Lobby, name: string) => seats.find((seat) => seat.name === name);

/** The open games that a player can join. Their hosts must still be connected. */
function openSeats({ seats }: Lobby, members: readonly Member<Assigns>[], name: string) {
  const others = members.filter((one) => one.isConnected && one.assigns.name !== name);
  const names = new Set(others.map(({ assigns }) => assigns.name));
  return seats.filter((seat) => seat.status === "open" && names.has(seat.name));
}

function cancel({ state }: LobbyRoom, name: string) {
  state.seats = state.seats.filter((seat) => seat.name !== name || seat.status !== "open");
}

/** Joins the host's game, or opens a new one. */
function sitDown(room: LobbyRoom, name: string, host?: Seat) {
  const own = seatOf(room.state, name);
  if (own && own.status !== "open") return error({ reason: "already in a game" });

  if (host) {
    cancel(room, name);
    host.status = "starting";
    room.state.seats.push({ ...host, name });
    room.start("start_game", host.gameId);
  } else if (!own) {
    room.state.seats.push({ name, gameId: crypto.randomUUID(), status: "open" });
  }
}

const lobby = channel<object, Assigns>()
  .state((): Lobby => ({ seats: [] }))
  .join()
  .leave({ afterMs: 10_000 }, (room, { assigns }) => cancel(room, assigns.name))
  .action("host", (room, _payload, { name }) => sitDown(room, name))
  .action("cancel", (room, _payload, { name }) => cancel(room, name))
  .action("quick_match", (room, _payload, { name }) =>
    sitDown(room, name, openSeats(room.state, room.members, name)[0]),
  )
  .action("accept", oneGame, (room, { gameId }, { name }) => {
    const open = openSeats(room.state, room.members, name);
    const host = open.find((seat) => seat.gameId === gameId);
    return host ? sitDown(room, name, host) : error({ reason: "game is not open" });
  })
  .task("start_game", async (task): Promise<void> => {
    const seatsIn = ({ seats }: Lobby) => seats.filter(({ gameId }) => gameId === task.key);
    const players = seatsIn(task.state).map(({ name }) => name);

    const reply = await endpoint.room(`game:${task.key}`).call("open", { players }, { only: "new" });
    // On a retry, the room may already exist.
    if (reply.status !== "ok" && reply.response.reason !== "room exists")
      throw new Error(reply.response.reason);

    await task.update((room) => {
      for (const seat of seatsIn(room.state)) seat.status = "ready";
    });
  })
  .internalAction("game_over", oneGame, ({ state }, { gameId }) => {
    state.seats = state.seats.filter((seat) => seat.gameId !== gameId);
  })
  .view((state, { name }, { members }) => ({
    open: openSeats(state, members, name).slice(0, 20),
    yours: seatOf(state, name) ?? null,
  }));

const game = gameChannel(async (gameId): Promise<void> => {
  const reply = await endpoint.room("lobby").call("game_over", { gameId });
  if (reply.status !== "ok") throw new Error(reply.response.reason);
});

// Anyone can claim any name here. A real game would use a token.
const app = socket({
  connect: ({ params }) => ({ name: String(params.name).slice(0, 40) }),
  user: ({ assigns }) => assigns.name,
})
  .channel("lobby", lobby)
  .channel("game:*", game);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen(4000);
