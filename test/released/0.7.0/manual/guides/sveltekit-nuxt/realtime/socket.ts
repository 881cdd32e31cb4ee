// realtime/socket.ts
import { channel, socket } from "simurgh";

const post = channel()
  .state(() => ({ likes: 0 }))
  .join()
  .action("like", (room) => {
    room.state.likes += 1;
  });

export const app = socket().channel("post:*", post);
export type App = typeof app;
