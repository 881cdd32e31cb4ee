// board.ts
import { channel, socket } from "simurgh";
import { z } from "zod";

const board = channel<object, { name: string }>()
  .join()
  .presence(z.object({ x: z.number(), y: z.number() }), ({ name }) => ({ name }));

export const app = socket({
  connect: ({ params }) => ({ name: String(params.name) }),
}).channel("board:*", board);
