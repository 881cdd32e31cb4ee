// server.mjs
import { channel, createEndpoint, error, socket } from "simurgh";

const ticket = channel()
  .state(() => ({ isHeld: false, holds: 0 }), { idleMs: 30 * 86_400_000 })
  .join(() => {})
  .action("hold", (room) => {
    if (room.state.isHeld) return error({ reason: "held" });

    room.state.isHeld = true;
    room.state.holds += 1;
    room.after(600_000, "release");
    return {};
  })
  .timer("release", (room) => {
    room.state.isHeld = false;
  });

const endpoint = createEndpoint({ sockets: { "/socket": socket().channel("ticket:*", ticket) } });
await endpoint.listen({ port: 4000 });
