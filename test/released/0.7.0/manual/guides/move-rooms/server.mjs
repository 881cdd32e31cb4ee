// server.mjs
import { channel, createEndpoint, error, socket } from "simurgh";

const ticket = channel()
  .state(() => ({ isHeld: false, holds: 0 }))
  .join()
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

const app = socket().channel("ticket:1", ticket);
await createEndpoint({ sockets: { "/socket": app } }).listen(4000);
