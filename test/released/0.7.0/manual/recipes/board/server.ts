// server.ts
import { channel, createEndpoint, error, type Room, socket } from "simurgh";
import { z } from "zod";
import { type Board, loadBoard, saveBoard } from "./database.js";
import { applyMove, laneNames } from "./lanes.js";

type State = Board & { isTimerSet: boolean };

const boardIdOf = (topic: string) => topic.slice("board:".length);

async function load(topic: string) {
  const board = await loadBoard(boardIdOf(topic));
  return board ? { ...board, isTimerSet: false } : error({ reason: "no such board" });
}

function saveSoon(room: Room<State, object>) {
  room.state.version += 1;

  // Setting the timer again would postpone it, so a busy board would never be saved.
  if (room.state.isTimerSet) return;

  room.state.isTimerSet = true;
  room.after(1_000, "start_save");
}

const move = z.object({ id: z.int(), lane: z.enum(laneNames), beforeId: z.int().nullable() });
const card = z.object({ id: z.int(), title: z.string() });

const board = channel()
  .state(load, { idleMs: 60_000 })
  // Anyone can open any board here. A real app should check permissions.
  .join()
  .action("move", move, (room, payload) => {
    if (room.state.titles[payload.id] === undefined) return error({ reason: "no such card" });

    applyMove(room.state.lanes, payload);
    saveSoon(room);
  })
  .internalAction("add", card, (room, { id, title }) => {
    // The card is already there if the room loaded the board after the insert.
    if (room.state.titles[id] !== undefined) return;

    room.state.titles[id] = title;
    room.state.lanes.todo.push(id);
    saveSoon(room);
  })
  .timer("start_save", (room) => {
    room.state.isTimerSet = false;
    room.start("save");
  })
  .task("save", { retryMs: Infinity }, (task) => saveBoard(boardIdOf(task.topic), task.state))
  .view(({ lanes, titles }) => ({ lanes, titles }));

const app = socket().channel("board:*", board);
export type App = typeof app;

const endpoint = createEndpoint({
  sockets: { "/socket": app },
  api: { keys: [process.env.API_KEY ?? ""] },
});
await endpoint.listen(4000);
