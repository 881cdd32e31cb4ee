import { nameCharsMax } from "../limits.js";
import { Announcer } from "./announcer.js";
import { Chat, type Entry } from "./chat.js";
import { ChatsView, toChatName } from "./chats-view.js";
import { Composer } from "./composer.js";
import { Connection, type Reconnect } from "./connection.js";
import { durationText, find } from "./dom.js";
import { recallChats, recallName, rememberChats, rememberName } from "./memory.js";
import { MessagesView } from "./messages-view.js";
import { shortNodeName } from "./node-badge.js";
import { PeopleView } from "./people-view.js";
import { showPoll } from "./poll-view.js";
import { Session } from "./session.js";
import { StatusView } from "./status-view.js";
import { TypingTeller } from "./typing.js";

const firstChat = "lobby";

const nameInput = find("name-input", HTMLInputElement);
const nameSave = find("name-save", HTMLButtonElement);

let chosenName = recallName();
/** The guest name from the server. It is kept, so that a reconnect does not change it. */
let guestName: string | undefined;
/** Whether the token still has an earlier name. */
let isTokenOutdated = false;

const chats = new Map<string, Chat>();
const session = new Session(() => chosenName ?? guestName);
const connection = new Connection("/socket", () => session.sign(), connectionChanged);
/** On a narrow screen, it opens over the messages. */
const panel = find("panel", HTMLElement);
const messages = new MessagesView({
  retry: (message) => void current.outbox.send(message),
  hide: (message) => current.outbox.remove(message.id),
});
const status = new StatusView(() => current.killNode());
const chatsView = new ChatsView({ open, leave });
const peopleView = new PeopleView();
const announcer = new Announcer();
const typing = new TypingTeller((isTyping) => current.type(isTyping));
const composer = new Composer(send, (isEmpty) => typing.wrote(isEmpty));

function send(body: string): void {
  current.outbox.add(body);
  messages.toEnd();
}

function enter(name: string): Chat {
  const chat = new Chat(name, connection, () => chosenName ?? guestName, {
    entered(_chat, welcome) {
      if (chosenName === undefined) guestName = welcome.name;
      showName();
      connection.entered(welcome);
    },
    added(chat, entry) {
      if (chat === current) messages.added(chat, entry);
      if (isNews(entry) && !chat.isLeaving && (chat !== current || document.hidden)) {
        chat.unread += 1;
        showChats();
      }
    },
    outbox(chat) {
      if (chat === current) messages.showOutbox(chat);
      if (chat.isLeaving) continueLeaving(chat);
      renewTokenIfDue();
    },
    dropped(chat) {
      if (chat === current) messages.dropped();
    },
    loaded(chat) {
      if (chat === current) messages.showStart(chat);
    },
    people(chat) {
      chatsView.showPeople(chat);
      if (chat === current) showPeople();
    },
  });
  chats.set(name, chat);
  return chat;
}

function showChats(): void {
  chatsView.show([...chats.values()], current);
}

function saveChats(): void {
  const staying = [...chats.values()].filter((chat) => !chat.isLeaving);
  rememberChats(staying.map((chat) => chat.name));
}

function showPeople(): void {
  const { named, people } = current;
  peopleView.show(named, people.count, current.myName);
  announcer.show(current.name, people.isComplete ? named.map(({ name }) => name) : undefined);
}

function open(name: string): void {
  typing.stop();
  current = chats.get(name) ?? enter(name);
  current.unread = 0;
  current.isLeaving = false;
  saveChats();

  const hash = `#${encodeURIComponent(name)}`;
  if (location.hash === "") history.replaceState(null, "", hash);
  else if (location.hash !== hash) history.pushState(null, "", hash);

  showChats();
  composer.show(name);
  messages.show(current);
  showPeople();
  panel.hidePopover();
  composer.focus();
}

function leave(name: string): void {
  const chat = chats.get(name);
  if (chat === undefined) return;

  if (chat === current) open(firstChat);
  chat.isLeaving = true;
  continueLeaving(chat);
}

/** Leaves a chat once its messages are sent. If one has failed, the chat stays, marked as unread, until the user has decided. */
function continueLeaving(chat: Chat): void {
  if (chat.outbox.count("failed") > 0) {
    chat.isLeaving = false;
    chat.unread ||= 1;
  } else if (chat.outbox.count("waiting") === 0) {
    chat.leave();
    chats.delete(chat.name);
  }

  saveChats();
  showChats();
}

function connectionChanged(reconnect?: Reconnect): void {
  status.show(connection);
  if (reconnect === undefined) return;
  const { from, to, tookMs, hidden } = reconnect;
  const took = hidden ? "" : ` after ${durationText(tookMs)}`;
  const text = `Lost ${shortNodeName(from)}, back on ${shortNodeName(to)}${took}.`;
  for (const chat of chats.values()) chat.note(text);
}

function isNews(entry: Entry): boolean {
  return entry.kind === "message" && !entry.own && !entry.old;
}

function showName(): void {
  nameInput.placeholder = guestName ?? "";
  if (document.activeElement !== nameInput) nameInput.value = chosenName ?? "";
}

function saveName(): void {
  const name = Array.from(nameInput.value.trim()).slice(0, nameCharsMax).join("").trim();
  nameSave.hidden = true;
  if (name === "" || name === chosenName) {
    showName();
    return;
  }

  chosenName = name;
  rememberName(name);
  isTokenOutdated = true;
  renewTokenIfDue();
  for (const chat of chats.values()) chat.rename(name);
}

/** A renewal with a new name ends the waiting pushes. If the server has one of them already, repeating it would store it twice. */
function renewTokenIfDue(): void {
  if (!isTokenOutdated || hasMessages("waiting")) return;

  isTokenOutdated = false;
  connection.client.renewToken();
}

function hasMessages(kind: "waiting" | "failed"): boolean {
  return [...chats.values()].some(({ outbox }) => outbox.count(kind) > 0);
}

nameInput.addEventListener("input", () => {
  nameSave.hidden = nameInput.value.trim() === (chosenName ?? "");
});
nameInput.addEventListener("change", saveName);
find("name-form", HTMLFormElement).addEventListener("submit", (event) => {
  event.preventDefault();
  saveName();
  nameInput.blur();
});

function chatOfAddress(): string {
  try {
    return toChatName(decodeURIComponent(location.hash)) || firstChat;
  } catch {
    return firstChat; // The address contains an invalid escape.
  }
}

matchMedia("(max-width: 799px)").addEventListener("change", () => panel.hidePopover());
// The client asks only about pushes that look stuck, and doesn't know the rest of an outbox.
addEventListener("beforeunload", (event) => {
  if (hasMessages("waiting") || hasMessages("failed")) event.preventDefault();
});
addEventListener("popstate", () => open(chatOfAddress()));
document.addEventListener("visibilitychange", () => {
  // A phone can stop the page at once.
  if (document.hidden) return typing.stop();
  if (current.unread === 0) return;
  current.unread = 0;
  showChats();
});

let current = enter(firstChat);
for (const name of recallChats()) if (!chats.has(name)) enter(name);
showPoll(connection);
showName();
status.show(connection);
open(chatOfAddress());
