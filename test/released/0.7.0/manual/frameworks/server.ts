import { channel, socket } from "simurgh"; import { z } from "zod"; const post = channel().state(() => ({ likes: 0 })).join().action("like", (room) => { room.state.likes += 1; }); const chat = channel<{ said: { id: string; body: string } }>().history("said").join(); const app = socket().channel("post:*", post).channel("chat:*", chat);

// server.ts
export type App = typeof app;
