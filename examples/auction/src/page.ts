import { ChannelError, connect } from "simurgh/client";
import { find, make, nodeBadge, shortName } from "./dom.js";
import type { AuctionSocket } from "./server.js";

const names = ["Heron", "Finch", "Falcon", "Hoopoe", "Parrot", "Owl", "Peacock", "Nightingale"];

/** How much the button adds to the highest bid. */
const step = 10;

const status = find("status", HTMLElement);
const price = find("price", HTMLElement);
const leader = find("leader", HTMLElement);
const countdown = find("countdown", HTMLProgressElement);
const timeLeft = find("time-left", HTMLElement);
const bidList = find("bids", HTMLOListElement);
const problem = find("problem", HTMLElement);
const bidButton = find("bid", HTMLButtonElement);
const nextButton = find("next", HTMLButtonElement);
const killButton = find("kill", HTMLButtonElement);

const randomBelow = (limit: number) => Math.floor(Math.random() * limit);

// Each tab is a bidder of its own, and keeps its name through a reload.
const name = sessionStorage.getItem("name") ?? `${names[randomBelow(names.length)]} ${10 + randomBelow(90)}`;
sessionStorage.setItem("name", name);
find("name", HTMLElement).textContent = name;

// Tabs with the same address are in the same auction.
const lot = Number.parseInt(location.hash.slice(1), 10) || 1;
find("lot", HTMLElement).textContent = `Lot ${lot}`;

const auction = connect<AuctionSocket>("/socket").channel(`auction:${lot}`);

/** How far the clock of the server is ahead of that of this device. */
let clockOffsetMs = 0;

const highestAmount = () => auction.state?.bids[0]?.amount ?? 0;
const nameOf = (bidder: string) => (bidder === name ? "you" : bidder);

function showConnection(): void {
  const { reply } = auction;
  const isJoined = auction.status === "joined" && reply !== undefined;

  killButton.disabled = !isJoined;
  status.hidden = auction.error?.reason === "outdated page";
  if (!isJoined) {
    status.className = reply === undefined ? "connecting" : "reconnecting";
    status.textContent = status.className;
    return;
  }

  clockOffsetMs = reply.nowMs - Date.now();
  countdown.max = reply.closeAfterMs;
  status.className = "connected";
  status.replaceChildren(make("span", "connected to "), nodeBadge(reply.node));
  killButton.hidden = !reply.canKill;
  killButton.textContent = `Kill ${shortName(reply.node)}`;
}

function showLot({ bids, isSold }: NonNullable<typeof auction.state>): void {
  const [highest] = bids;
  price.textContent = String(highestAmount());
  if (highest === undefined) leader.textContent = "No bids yet";
  else leader.textContent = `${isSold ? "Sold to" : "Highest bid by"} ${nameOf(highest.by)}`;
  leader.classList.toggle("sold", isSold);

  const rows = bids.map(({ amount, by }) => {
    const row = make("li", make("span", by), make("strong", String(amount)));
    row.classList.toggle("own", by === name);
    return row;
  });
  bidList.replaceChildren(...rows);

  bidButton.textContent = `Bid ${highestAmount() + step}`;
  bidButton.disabled = false;
  bidButton.hidden = isSold;
  nextButton.hidden = !isSold;
  showTime();
}

/** Only for the eye: the timer of the room decides when the auction closes. */
function showTime(): void {
  const { closesAtMs = null, isSold = false } = auction.state ?? {};
  if (closesAtMs === null) {
    countdown.value = 0;
    timeLeft.textContent = "The first bid starts the countdown.";
    return;
  }

  // The bar keeps its value between 0 and its maximum.
  countdown.value = isSold ? 0 : closesAtMs - clockOffsetMs - Date.now();
  timeLeft.textContent = isSold ? "Closed" : `Closes in ${Math.ceil(countdown.value / 1_000)} s`;
}

function showProblem(error: unknown): void {
  const reason = error instanceof ChannelError ? (error.reason ?? error.status) : String(error);
  if (reason === "outdated page") offerReload();
  else if (reason === "too low") problem.textContent = "Another bid was faster.";
  else problem.textContent = `That did not work: ${reason}.`;
}

function offerReload(): void {
  const button = make("button", "Reload");
  button.addEventListener("click", () => location.reload());
  problem.replaceChildren("This page is out of date. ", button);
  bidButton.disabled = true;
}

bidButton.addEventListener("click", () => {
  problem.textContent = "";
  auction.push("bid", { amount: highestAmount() + step }).catch(showProblem);
});

killButton.addEventListener("click", () => {
  killButton.disabled = true;
  auction.push("kill", { node: auction.reply?.node ?? "" }).catch(showProblem);
});

nextButton.addEventListener("click", () => {
  location.hash = String(lot + 1);
});
addEventListener("hashchange", () => location.reload());

auction.onStatus(showConnection);
auction.onStatus(() => {
  // An operator has erased the lot.
  if (auction.hasEnded) auction.rejoin().catch(showProblem);
  if (auction.error?.reason === "outdated page") offerReload();
});
auction.onState(showLot);
setInterval(showTime, 100);
auction.join({ name }).catch(showProblem);
