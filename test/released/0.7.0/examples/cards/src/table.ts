import { channel, error, type Room, type Viewer } from "simurgh";
import { z } from "zod";
import type { Report } from "./lobby.js";
import { drawHand, type Player, playCard, shuffledDeck } from "./rules.js";

/** After this time, the table plays the lowest card for the player. */
export const turnMs = 20_000;

/** A player who is away for this long forfeits. A reload or a move to another node is much shorter. */
export const awayMs = 15_000;

/** Ends a table at which nobody has sat down. Longer than the 120 s in which the lobby's handler can still list that table. */
export const idleMs = 180_000;

export interface Game {
  deck: string[];
  players: Player[];
  /** Null before and after the game. */
  turn: { playerId: string; endsAtMs: number } | null;
  outcome: { winnerId: string; isForfeit: boolean; atMs: number } | null;
}

type Table = Room<Game, object>;

const newGame = (): Game => ({ deck: shuffledDeck(), players: [], turn: null, outcome: null });

/** One game for each topic. `tellLobby` rejects if it fails, so that the task is retried. */
export function createTable(tellLobby: (report: Report) => Promise<void>) {
  return (
    channel<object, { name: string }>()
      .state(newGame, { onlyExisting: true, idleMs })
      // A room begins with its first action, even if that changes nothing.
      .internalAction("open", () => {})
      .enter((room, { id, assigns }) => {
        const { players, deck } = room.state;
        if (players.length === 2) return error({ reason: "table is full" });

        players.push({ id, name: assigns.name, hand: [], played: [], score: 0 });
        const [host, guest] = players;
        if (!host || !guest) return;

        for (const player of players) player.hand = drawHand(deck);
        room.start("report");
        beginTurn(room, host);
      })
      // The push names its trick, so that a card that comes too late does not count for the next one.
      .action("play", z.object({ card: z.string(), trick: z.number() }), (room, { card, trick }) => {
        const { player } = sidesOf(room.state, room.member?.id);
        if (!player || player.id !== room.state.turn?.playerId) return error({ reason: "not your turn" });
        if (trick !== player.played.length) return error({ reason: "too late" });
        if (!player.hand.includes(card)) return error({ reason: "not your card" });

        takeTurn(room, card);
      })
      .timer("turn", (room) => {
        const { player } = sidesOf(room.state, room.state.turn?.playerId);
        const lowest = player?.hand[0];
        if (lowest) takeTurn(room, lowest);
      })
      .action("resign", (room) => {
        if (room.member) room.remove(room.member);
      })
      .leave({ afterMs: awayMs }, (room, { id }) => {
        const { opponent } = sidesOf(room.state, id);
        if (opponent) room.state.outcome = { winnerId: opponent.id, isForfeit: true, atMs: room.now };
        close(room);
      })
      .idle((room) => room.start("report"))
      .task("report", { retryMs: 3_600_000 }, (task) => tellLobby(reportOf(task.topic, task.state)))
      .view((game, _assigns, viewer) => viewOf(game, viewer))
  );
}

function sidesOf({ players }: Game, playerId: string | undefined) {
  return {
    player: players.find(({ id }) => id === playerId),
    opponent: players.find(({ id }) => id !== playerId),
  };
}

function beginTurn(room: Table, player: Player): void {
  room.state.turn = { playerId: player.id, endsAtMs: room.now + turnMs };
  room.after(turnMs, "turn");
}

function takeTurn(room: Table, card: string): void {
  const { player, opponent } = sidesOf(room.state, room.state.turn?.playerId);
  if (!player || !opponent) throw new Error("the game is not running");

  const next = playCard(player, opponent, card);
  if (next.hand.length > 0) {
    beginTurn(room, next);
    return;
  }

  const winner = player.score > opponent.score ? player : opponent;
  room.state.outcome = { winnerId: winner.id, isForfeit: false, atMs: room.now };
  close(room);
}

/** The players get the last state, and the task outlives the room. */
function close(room: Table): void {
  room.state.turn = null;
  room.start("report");
  room.end();
}

function reportOf(topic: string, game: Game): Report {
  const code = topic.slice("table:".length);
  const { player: winner, opponent: loser } = sidesOf(game, game.outcome?.winnerId);
  if (!game.outcome || !winner || !loser) return { code };

  const { isForfeit, atMs } = game.outcome;
  return { code, result: { winner: winner.name, loser: loser.name, isForfeit, atMs } };
}

/** All that a player's client gets. The deck and the opponent's hand stay on the server. */
function viewOf(game: Game, { member, members }: Viewer) {
  const { turn, outcome } = game;
  const { player, opponent } = sidesOf(game, member.id);

  const publicPartOf = ({ id, name, hand, played, score }: Player) => {
    const isAway = members.some((other) => other.id === id && !other.isConnected);
    return { name, cardsLeft: hand.length, played, score, isAway };
  };

  return {
    hand: player?.hand ?? [],
    played: player?.played ?? [],
    score: player?.score ?? 0,
    opponent: opponent ? publicPartOf(opponent) : null,
    turn: turn && { isYours: turn.playerId === member.id, endsAtMs: turn.endsAtMs },
    outcome: outcome && { hasWon: outcome.winnerId === member.id, isForfeit: outcome.isForfeit },
  };
}

export type TableView = ReturnType<typeof viewOf>;
