import { client, showConnection, showProblem } from "./connection.js";
import { find, make } from "./dom.js";
import type { TableView } from "./table.js";

const hand = find("hand");
const headline = find("headline");
const countdown = find("countdown", HTMLProgressElement);
const resignButton = find("resign");

/** Shows the table with this code. Rejects if the table refuses the player. */
export async function sitDown(code: string): Promise<void> {
  const table = client.channel(`table:${code}`);

  /** How far the clock of the server is ahead of that of this device. */
  let clockOffsetMs = 0;

  function play(card: string, trick: number): void {
    find("problem").textContent = "";
    table
      .push("play", { card, trick }, { optimistic: (view) => afterPlay(view, card, trick) })
      .catch(showProblem);
  }

  table.onState((view) => {
    showTable(view);
    showHand(view, play);
  });
  table.onStatus(() => {
    const { status, reply, error, hasEnded } = table;
    showConnection(status, reply?.node);
    resignButton.hidden = status === "closed";
    find("back").hidden = status !== "closed";

    if (status === "closed" && error && !hasEnded) showProblem(error);
    if (hasEnded && !table.state?.outcome) headline.textContent = "This table is closed";
    if (status === "joined" && reply) {
      clockOffsetMs = reply.nowMs - Date.now();
      countdown.max = reply.turnMs;
    }
  });
  await table.join();

  resignButton.addEventListener("click", () => table.push("resign").catch(showProblem));
  setInterval(() => showTime(table.state?.turn?.endsAtMs ?? 0, Date.now() + clockOffsetMs), 100);
  find("code").textContent = code;
  find("table").hidden = false;
}

/** What the page shows until the server answers. The server scores the trick. */
function afterPlay(view: TableView, card: string, trick: number): TableView {
  // This runs again on each new state, and the timer may have played first.
  if (!view.turn?.isYours || view.played.length !== trick) return view;

  return {
    ...view,
    hand: view.hand.filter((held) => held !== card),
    played: [...view.played, card],
    turn: { ...view.turn, isYours: false },
  };
}

function headlineOf({ opponent, turn, outcome }: TableView): string {
  if (!opponent) return "Waiting for an opponent";
  if (outcome) return `You ${outcome.hasWon ? "win" : "lose"}${outcome.isForfeit ? " by forfeit" : ""}`;

  return turn?.isYours ? "Your turn" : `${opponent.name}’s turn`;
}

function showTable(view: TableView): void {
  const { opponent, played, score, turn } = view;
  headline.textContent = headlineOf(view);
  resignButton.textContent = opponent ? "Resign" : "Close the table";
  find("clock").hidden = !turn;
  find("game").hidden = !opponent;
  if (!opponent) return;

  find("opponent").textContent = opponent.name;
  find("away").hidden = !opponent.isAway;
  find("backs").replaceChildren(...Array.from({ length: opponent.cardsLeft }, () => make("span")));
  find("their-score").textContent = String(opponent.score);
  find("your-score").textContent = String(score);

  // A finished trick stays on the table until the next one begins.
  const trick = Math.max(played.length, opponent.played.length) - 1;
  find("their-card").textContent = opponent.played[trick] ?? "";
  find("your-card").textContent = played[trick] ?? "";
}

function showHand(view: TableView, play: (card: string, trick: number) => void): void {
  const buttons = view.hand.map((card) => {
    const button = make("button", card);
    button.className = "card";
    button.disabled = !view.turn?.isYours;
    button.addEventListener("click", () => play(card, view.played.length));
    return button;
  });

  // Keeps the keyboard's place when the focused card is replaced.
  if (hand.contains(document.activeElement)) hand.focus();
  hand.replaceChildren(...buttons);
}

/** Only for the eye: the timer of the room decides when a turn ends. */
function showTime(endsAtMs: number, nowMs: number): void {
  // The bar keeps its value between 0 and its maximum.
  countdown.value = endsAtMs - nowMs;
  find("time-left").textContent = `${Math.ceil(countdown.value / 1_000)} s left`;
}
