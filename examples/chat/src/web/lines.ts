import type { Entry, MessageEntry } from "./chat.js";
import { button, make, timeElement } from "./dom.js";
import { nodeBadge } from "./node-badge.js";
import type { Outgoing } from "./outbox.js";

/** What the user can do with a message that has failed. */
export interface OutgoingActions {
  retry(message: Outgoing): void;
  hide(message: Outgoing): void;
}

/** Messages of one person within this time are grouped under one name. */
const togetherMs = 120_000;

/** The line of an entry that follows `before`. */
export function entryLine(entry: Entry, before: Entry | undefined): HTMLLIElement {
  if (entry.kind === "note") {
    const line = make("li", { className: "note" }, make("span", { textContent: entry.text }));
    if (entry.at !== undefined) line.append(timeElement(entry.at, true));
    return line;
  }

  const foot: Node[] = [];
  if (entry.node !== undefined) foot.push(nodeBadge(entry.node));
  if (entry.at !== undefined) foot.push(timeElement(entry.at));

  const line = make("li", { className: "message" }, bubble(entry.own ? "You" : entry.name, entry.body, foot));
  line.classList.toggle("own", entry.own);
  line.classList.toggle("together", isTogether(before, entry));
  return line;
}

/** The line of a message in the outbox. */
export function outgoingLine(message: Outgoing, actions: OutgoingActions): HTMLLIElement {
  const { body, state } = message;
  if (state.kind !== "failed") {
    const sending = make("span", { className: "sending", textContent: "sending" });
    return make("li", { className: "message own pending" }, bubble("You", body, [sending]));
  }

  const foot = [
    make("span", { textContent: `Not confirmed: ${state.reason}.` }),
    button({ className: "link", textContent: "Send again" }, () => actions.retry(message)),
    button({ className: "link", textContent: "Hide" }, () => actions.hide(message)),
  ];
  return make("li", { className: "message own failed" }, bubble("You", body, foot));
}

function bubble(sender: string, body: string, foot: readonly Node[]): HTMLElement {
  return make(
    "div",
    { className: "bubble" },
    make("p", { className: "sender", textContent: sender }),
    make("p", { className: "body", textContent: body }),
    make("p", { className: "foot" }, ...foot),
  );
}

function isTogether(before: Entry | undefined, entry: MessageEntry): boolean {
  if (before?.kind !== "message" || before.own !== entry.own || before.name !== entry.name) return false;
  if (before.at === undefined || entry.at === undefined) return false;
  return entry.at.getTime() - before.at.getTime() < togetherMs;
}
