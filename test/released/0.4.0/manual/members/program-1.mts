import { channel, createEndpoint, error, socket } from "simurgh";

const game = channel<object, { name: string }>()
  .state(() => ({ winner: "" }), { idleMs: 3_600_000 })
  .join(() => {})
  .enter((room) => (room.members.length > 2 ? error({ reason: "table is full" }) : undefined))
  .leave({ afterMs: 20_000 }, (room) => {
    const opponent = room.members.find(({ isConnected }) => isConnected);
    room.state.winner = opponent?.assigns.name ?? "";
    room.end();
  })
  .view(({ winner }, _assigns, { members }) => ({
    winner,
    players: members.map(({ assigns, isConnected }) => ({ name: assigns.name, isConnected })),
  }));

const app = socket({
  connect: ({ params }) => ({ name: String(params.name) }),
  user: ({ assigns }) => assigns.name,
});
await createEndpoint({ sockets: { "/socket": app.channel("game:*", game) } }).listen(4000);
