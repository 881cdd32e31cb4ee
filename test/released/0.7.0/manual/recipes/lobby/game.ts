// game.ts
import { channel, error } from "simurgh";
import { z } from "zod";

export type Assigns = { name: string };

/** While the clock is paused, `endsAt` is null and `leftMs` holds the remaining time. */
type Game = { players: string[]; leftMs: number; endsAt: number | null };

const newGame = (): Game => ({ players: [], leftMs: 300_000, endsAt: null });
const pauseMs = 60_000;

export const gameChannel = (onEnd: (gameId: string) => Promise<void>) =>
  channel<object, Assigns>()
    .state(newGame, { onlyExisting: true })
    .join()
    .on("time", () => ({ now: Date.now() }))
    .internalAction("open", z.object({ players: z.array(z.string()) }), (room, { players }) => {
      room.state.players = players;
      room.after(pauseMs, "end");
    })
    .enter((room, { assigns: { name } }) => {
      const game = room.state;
      if (!game.players.includes(name)) return error({ reason: "not your game" });
      if (room.members.length < 2) return;

      game.endsAt = room.now + game.leftMs;
      room.after(game.leftMs, "end");
    })
    .leave({ afterMs: 2_000 }, (room) => {
      const game = room.state;
      if (game.endsAt === null) return;

      game.leftMs = game.endsAt - room.now;
      game.endsAt = null;
      room.after(pauseMs, "end");
    })
    .timer("end", (room) => {
      room.start("report");
      room.end();
    })
    .task("report", (task) => onEnd(task.topic.slice("game:".length)));
