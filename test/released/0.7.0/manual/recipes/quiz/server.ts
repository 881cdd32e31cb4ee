// server.ts
import { channel, createEndpoint, error, type Room, socket } from "simurgh";
import { z } from "zod";

const questions = [
  { text: "Which planet is the largest?", choices: ["Mars", "Jupiter"], right: 1 },
  { text: "How many bits are in a byte?", choices: ["8", "10"], right: 0 },
];

type Player = { name: string; score: number; choice: number | null };
type Game = { round: number; roundMs: number; endsAt: number; players: Player[] };

const newGame = (): Game => ({ round: -1, roundMs: 0, endsAt: 0, players: [] });

/** Scores the current question, if there is one, and asks the next. */
function nextRound(room: Room<Game, object>) {
  const game = room.state;

  for (const player of game.players) {
    if (player.choice === questions[game.round]?.right) player.score += 1;
    player.choice = null;
  }

  game.round += 1;
  game.endsAt = room.now + game.roundMs;

  if (game.round < questions.length) room.after(game.roundMs, "time_up");
  else room.cancel("time_up");
}

const settings = z.object({ seconds: z.number().int().min(1).max(120) });
const answer = z.object({ round: z.number(), choice: z.number() });

const quiz = channel<object, { name: string }>()
  .state(newGame, { idleMs: 3_600_000 })
  .join()
  .enter((room, { assigns: { name } }) => {
    const { players } = room.state;
    if (players.some((player) => player.name === name)) return;

    players.push({ name, score: 0, choice: null });
  })
  .on("time", () => ({ now: Date.now() }))
  .action("start", settings, (room, { seconds }) => {
    if (room.state.round >= 0) return error({ reason: "already started" });

    room.state.roundMs = seconds * 1_000;
    nextRound(room);
  })
  .action("answer", answer, (room, { round, choice }, { name }) => {
    const game = room.state;
    const isOpen = round === game.round && questions[round] !== undefined;
    if (!isOpen) return error({ reason: "too late" });

    const player = game.players.find((player) => player.name === name);
    if (player?.choice !== null) return error({ reason: "already answered" });

    player.choice = choice;
    if (game.players.every((player) => player.choice !== null)) nextRound(room);
  })
  .timer("time_up", nextRound)
  // Clients can't see the correct answer or the other players' choices.
  .view(({ round, endsAt, players }) => {
    const question = questions[round];

    return {
      round,
      endsAt,
      question: question ? { text: question.text, choices: question.choices } : null,
      scores: players.map(({ name, score }) => ({ name, score })),
    };
  });

// Anyone can claim any name here. A real game would use a token.
const app = socket({
  connect: ({ params }) => ({ name: String(params.name).slice(0, 40) }),
  user: ({ assigns }) => assigns.name,
}).channel("quiz:*", quiz);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen(4000);
