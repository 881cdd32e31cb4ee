// server.ts
import { channel, createEndpoint, error, socket } from "simurgh";

const newRace = () => ({ clicks: {} as Record<string, number>, winner: "" });

const race = channel()
  .state(newRace, { idleMs: 60_000 })
  .join()
  .action("click", (room) => {
    const { state, member } = room;
    if (!member || state.winner) return;

    const clicks = (state.clicks[member.id] ?? 0) + 1;
    state.clicks[member.id] = clicks;
    if (clicks < 10) return;

    state.winner = member.id;
    room.after(1_000, "close");
  })
  .timer("close", (room) => room.end())
  .enter((room, { id }) => {
    if (room.members.length > 2) return error({ reason: "room is full" });

    room.state.clicks[id] = 0;
  })
  .leave({ afterMs: 20_000 }, (room, { id }) => {
    delete room.state.clicks[id];
  });

// With a user, a player keeps their seat after a reload. A real game would use a token.
const app = socket({
  connect: ({ params }) => ({ name: String(params.name).slice(0, 40) }),
  user: ({ assigns }) => assigns.name,
}).channel("race:*", race);

await createEndpoint({ sockets: { "/socket": app } }).listen(4000);
