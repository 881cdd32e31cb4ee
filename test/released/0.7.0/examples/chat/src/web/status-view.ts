import type { Connection } from "./connection.js";
import { find, make } from "./dom.js";
import { nodeBadge, shortNodeName } from "./node-badge.js";

const transportNames = { websocket: "WebSocket", longpoll: "long polling" };

/** Shows the state of the connection. */
export class StatusView {
  readonly #status = find("status", HTMLElement);
  readonly #detail = find("connection-detail", HTMLElement);
  readonly #kill = find("kill", HTMLButtonElement);
  readonly #offline = find("offline", HTMLElement);

  /** `kill` is called by the button that kills the node. */
  constructor(kill: () => void) {
    this.#kill.addEventListener("click", () => {
      // The button is disabled until the next state.
      this.#kill.disabled = true;
      kill();
    });
  }

  /** Updates the state. */
  show({ state, isUnreachable, isOffline }: Connection): void {
    this.#status.className = isOffline ? "reconnecting" : state.kind;
    this.#offline.hidden = state.kind !== "reconnecting" && !isUnreachable && !isOffline;
    this.#offline.textContent = offlineText(isOffline, isUnreachable);
    this.#kill.disabled = state.kind !== "connected" || isOffline;
    switch (state.kind) {
      case "connecting":
        this.#status.replaceChildren("connecting");
        this.#detail.replaceChildren("Looking for a node.");
        break;
      case "reconnecting":
        this.#status.replaceChildren("reconnecting");
        this.#detail.replaceChildren("Lost ", nodeBadge(state.from), ", looking for another node.");
        break;
      case "connected": {
        const { node, transport, supervised } = state.welcome;
        const words = make("span", { className: "status-words", textContent: "connected to " });
        this.#status.replaceChildren(words, nodeBadge(node));
        this.#detail.replaceChildren("On ", nodeBadge(node), ` by ${transportNames[transport]}.`);
        this.#kill.hidden = !supervised;
        this.#kill.textContent = `Kill ${shortNodeName(node)}`;
        this.#kill.title = `Ends the process of ${node} at once; it is started again`;
        break;
      }
      default:
        state satisfies never;
    }
    if (isOffline) this.#status.replaceChildren("offline");
  }
}

function offlineText(isOffline: boolean, isUnreachable: boolean): string {
  if (isOffline) return "This device is offline. What you write now is sent when it is back.";
  return isUnreachable
    ? "The server cannot be reached. This page tries again every few seconds, and then sends what you write."
    : "Reconnecting. What you write now is sent as soon as the connection is back.";
}
