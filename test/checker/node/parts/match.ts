import { channel } from "simurgh";
import { z } from "zod";
import { lasting } from "../../../support/lasting.js";
import { type Match, MOVES_PER_MATCH, type Moved } from "../match-events.js";
import type { NodePart } from "../messages.js";

/** Long enough for a room to end, and for the next one to begin. */
const PONDER_MS = 700;

const move = z.object({ id: z.string() });

/** All processes of a machine share this clock, and no fault shifts it. */
function microsecondsSinceBoot(): number {
  return Number(process.hrtime.bigint() / 1_000n);
}

/** Rooms that end after a number of moves. */
export default function matchPart(): NodePart {
  const match = channel<{ moved: Moved; noted: Moved }>()
    .history("noted")
    .state((): Match => ({ life: microsecondsSinceBoot(), moves: [] }))
    .join(() => {})
    .action("move", move, (room, { id }) => {
      const { life, moves } = room.state;
      moves.push(id);
      room.broadcast("moved", { life });
      room.broadcast("noted", { life });

      if (moves.length === MOVES_PER_MATCH) room.end();
      return { life };
    })
    .on("ponder", move, async (ch, { id }) => {
      await lasting(PONDER_MS);
      return ch.call("move", { id });
    });

  return { channels: { "match:*": match } };
}
