// cursors.ts
import { connect, otherPresences, setPresence } from "simurgh/client";
import type { app } from "./board.js";

const client = connect<typeof app>("/socket", { params: { name: "Ada" } });
const board = client.channel("board:1");

addEventListener("pointermove", ({ pageX, pageY }) => {
  setPresence(board, { x: pageX, y: pageY });
});

const others = otherPresences(board);
others.onChange(() => {
  for (const { key, meta } of others.entries) console.log(key, meta.name, meta.x, meta.y);
});
await board.join();
