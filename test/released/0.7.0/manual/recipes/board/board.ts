// board.ts
import { connect } from "simurgh/client";
import { applyMove, type Move } from "./lanes.js";
import type { App } from "./server.js";

export const client = connect<App>("ws://localhost:4000/socket");
export const board = client.channel("board:launch");

export function moveCard(move: Move) {
  return board.push("move", move, {
    optimistic(state) {
      // The state is frozen, so change a copy.
      const lanes = structuredClone(state.lanes);
      applyMove(lanes, move);
      return { ...state, lanes };
    },
  });
}
