// server.ts
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

type Assigns = { name: string };

const game = channel<object, Assigns>()
  .state(() => ({ winner: "", banned: [] as string[] }), { idleMs: 600_000 })
  .join()
  .enter((room, member) => {
    if (room.state.banned.includes(member.id)) return error({ reason: "banned" });

    // The list includes the new member.
    if (room.members.length > 2) return error({ reason: "table is full" });
  });

const app = socket({
  connect: ({ params }) => ({ name: String(params.name) }),
  user: ({ assigns }) => assigns.name,
}).channel("game:*", game);

await createEndpoint({ sockets: { "/socket": app } }).listen(4000);

game
.leave({ afterMs: 20_000 }, (room) => {
  const opponent = room.members.find(({ isConnected }) => isConnected);
  room.state.winner = opponent?.assigns.name ?? "";
})
;

game
.view(({ winner }, _assigns, { members, member }) => ({
  winner,
  you: member?.id,
  players: members.map(({ id, assigns, isConnected }) => ({
    id,
    name: assigns.name,
    isConnected,
  })),
}))
;

game
.action("ban", z.object({ id: z.string() }), (room, { id }) => {
  const [host] = room.members;
  if (room.member !== host) return error({ reason: "only the host can ban" });

  room.state.banned.push(id);
  room.remove({ id });
})
;