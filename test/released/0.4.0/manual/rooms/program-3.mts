import { channel, createEndpoint, socket } from "simurgh";

const poll = channel()
  .state(() => ({ isOpen: true }), { idleMs: 86_400_000 })
  .join(() => {})
  .internalAction("close", (room) => {
    room.state.isOpen = false;
  });

const app = socket().channel("poll:*", poll);
const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen(4000);

const room = endpoint.room("poll:lunch");
const reply = await room.call("close", {}, { id: "closed-by-job-17" });
console.log(reply.status, await room.state());
