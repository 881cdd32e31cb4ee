import { type Channel, Socket } from "phoenix";
import { type FleetFigures, type NodeDetails, type Reached, VIEW_TOPIC, type Welcome } from "../protocol.js";
import { Actions } from "./actions.js";
import { clockText, durationText, find, make } from "./dom.js";
import { showFigures } from "./figures.js";
import { Fleet } from "./fleet.js";
import { FollowView } from "./follow.js";

const tokenKey = "simurgh dashboard token";
/** Lines about changes of nodes. */
const changesMax = 8;
/** Attempts to connect for the first time, after which the token is asked for. */
const attemptsMax = 3;

const state = find("status", HTMLParagraphElement);
const signIn = find("sign-in", HTMLFormElement);
const panel = find("figures", HTMLDivElement);

const fleet = new Fleet();
let socket: Socket | undefined;
let view: Channel | undefined;
let lostAtMs: number | undefined;

const follow = new FollowView(() => socket);
const actions = new Actions(() => view, fleet);

/** What the buttons beside topics and clients do, by their names. */
const buttons: Readonly<Record<string, (target: string) => void>> = {
  Follow: (topic) => follow.follow("topic", topic),
  Client: (client) => follow.follow("client", client),
};
panel.addEventListener("click", ({ target }) => {
  if (target instanceof HTMLButtonElement) buttons[target.name]?.(target.value);
});

/** Adds a line about a node. */
function tell(change: string): void {
  find("no-changes", HTMLParagraphElement).hidden = true;
  const changes = find("changes", HTMLDivElement);
  changes.prepend(make("p", {}, make("span", { className: "soft" }, clockText(Date.now())), ` ${change}`));
  while (changes.children.length > changesMax) changes.lastChild?.remove();
}

function connect(token: string): void {
  let failures = 0;
  socket?.disconnect();
  socket = new Socket(location.pathname, { authToken: token });
  socket.onError(() => {
    failures += 1;
    if (view?.state !== "joined" && panel.hidden && failures >= attemptsMax) {
      askToken(
        "The server refused the connection. The token is wrong, or a proxy blocks WebSockets or changes the Host header.",
      );
    }
  });
  socket.onClose(() => {
    lostAtMs ??= Date.now();
    showLoss();
  });
  try {
    socket.connect();
  } catch (cause) {
    // phoenix.js puts the token into a WebSocket subprotocol, which can't hold every character.
    if (!(cause instanceof DOMException)) throw cause;
    askToken("This token has characters that a browser can't send.");
    return;
  }

  view = socket.channel(VIEW_TOPIC);
  view.on("fleet", (next: FleetFigures) => {
    for (const change of fleet.update(next)) tell(change);
    showFigures(fleet);
  });
  view.on("report", (report: NodeDetails) => {
    if (fleet.report(report)) tell(`${report.name} has restarted`);
  });
  view.on("reached", (reached: Reached) => actions.onReached(reached));
  view.join().receive("ok", (welcome: Welcome) => {
    for (const figures of welcome.history) fleet.addSample(figures);
    lostAtMs = undefined;
    signIn.hidden = true;
    panel.hidden = false;
    sessionStorage.setItem(tokenKey, token);
    showState(`Live, served by ${welcome.node}`, "connected");
  });
}

function showState(text: string, className = ""): void {
  if (state.textContent === text) return;
  state.textContent = text;
  state.className = className;
}

function showLoss(): void {
  if (lostAtMs === undefined || panel.hidden) return;
  const lostMs = Date.now() - lostAtMs;
  const advice = lostMs > 15_000 ? " If the fleet has a new token, open its new address." : "";
  const text = `Connection lost. These figures are ${durationText(lostMs)} old. Reconnecting…${advice}`;
  showState(text, "reconnecting");
}

function askToken(why?: string): void {
  socket?.disconnect();
  socket = undefined;
  sessionStorage.removeItem(tokenKey);
  if (why !== undefined) find("sign-in-why", HTMLParagraphElement).textContent = why;
  signIn.hidden = false;
  showState("Not connected");
  find("token", HTMLInputElement).focus();
}

signIn.addEventListener("submit", (event) => {
  event.preventDefault();
  showState("Connecting…");
  connect(find("token", HTMLInputElement).value.trim());
});

setInterval(showLoss, 1_000);

const tokenOfAddress = (): string | null => new URLSearchParams(location.hash.slice(1)).get("token");

// An address that differs only in its token doesn't load the page. A reload also drops all that the old token has shown.
addEventListener("hashchange", () => {
  if (tokenOfAddress() !== null) location.reload();
});

const given = tokenOfAddress();
if (given !== null) {
  sessionStorage.removeItem(tokenKey);
  // The token leaves the address bar, where it would be seen and kept.
  history.replaceState(null, "", location.pathname);
}
const token = given ?? sessionStorage.getItem(tokenKey);
if (token === null) askToken();
else connect(token);
