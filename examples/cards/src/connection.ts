import { ChannelError, type ChannelStatus, connect } from "simurgh/client";
import { find, make, nodeBadge } from "./dom.js";
import type { CardsSocket } from "./server.js";

const names = ["Heron", "Finch", "Falcon", "Hoopoe", "Parrot", "Owl", "Peacock", "Nightingale"];

const explanations: Record<string, string> = {
  "room not found": "No table has this code. It may have closed.",
  "room exists": "That code was taken. Please try again.",
  "table is full": "This table already has two players.",
};

const randomBelow = (limit: number) => Math.floor(Math.random() * limit);

/** Each tab is a player of its own, and stays that player through a reload. */
function remember(key: string, firstValue: string): string {
  const value = sessionStorage.getItem(key) ?? firstValue;
  sessionStorage.setItem(key, value);
  return value;
}

export const name = remember("name", `${names[randomBelow(names.length)]} ${10 + randomBelow(90)}`);
const secret = remember("secret", crypto.getRandomValues(new Uint32Array(4)).join("-"));

export const client = connect<CardsSocket>("/socket", { params: { name, secret } });

export function showConnection(channelStatus: ChannelStatus, node: string | undefined): void {
  const status = find("status");
  status.hidden = channelStatus === "closed";

  if (channelStatus === "joined" && node !== undefined) {
    status.className = "connected";
    status.replaceChildren(make("span", "connected to "), nodeBadge(node));
  } else {
    status.className = node === undefined ? "connecting" : "reconnecting";
    status.textContent = status.className;
  }
}

export function showProblem(error: unknown): void {
  const reason = error instanceof ChannelError ? (error.reason ?? error.status) : String(error);
  if (reason === "outdated page") offerReload();
  else find("problem").textContent = explanations[reason] ?? `That did not work: ${reason}.`;
}

function offerReload(): void {
  const button = make("button", "Reload");
  button.className = "secondary";
  button.addEventListener("click", () => location.reload());
  find("problem").replaceChildren("This page is out of date. ", button);

  find("lobby").hidden = true;
  find("table").hidden = true;
}
