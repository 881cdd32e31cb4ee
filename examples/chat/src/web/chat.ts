import type { HistoryEvent } from "simurgh/client";
import { topicPrefix } from "../limits.js";
import type { Connection } from "./connection.js";
import { thisDevice } from "./device.js";
import { isOwn } from "./memory.js";
import { type Message, readMessage } from "./message.js";
import { Outbox } from "./outbox.js";
import { People, type Person } from "./people.js";

const channelOf = ({ client }: Connection, name: string) => client.channel(`${topicPrefix}${name}`);
type Channel = ReturnType<typeof channelOf>;

/** The reply to a join. */
export type Welcome = NonNullable<Channel["reply"]>;

/** A message in the list of a chat. */
export interface MessageEntry extends Message {
  readonly kind: "message";
  readonly own: boolean;
  /** Whether it was sent before this tab entered the chat. */
  readonly old: boolean;
}

/** A message of the page itself. */
export interface NoteEntry {
  readonly kind: "note";
  readonly text: string;
  readonly at: Date | undefined;
}

/** A line in the list of a chat. */
export type Entry = MessageEntry | NoteEntry;

/** Which of the messages that the server keeps are in the list. */
export type Extent = "unknown" | "all" | "latest";

/** The events of a chat. */
export interface ChatListener {
  entered(chat: Chat, welcome: Welcome): void;
  added(chat: Chat, entry: Entry): void;
  /** The oldest entry was removed. */
  dropped(chat: Chat): void;
  /** `extent` is known. */
  loaded(chat: Chat): void;
  outbox(chat: Chat): void;
  /** The people in the chat, or their typing state, have changed. */
  people(chat: Chat): void;
}

/** Maximum number of lines, which have up to about 17 KB each. The oldest are removed. */
const entriesMax = 500;
/** The page starts with this many earlier messages. */
const loadedMax = 50;

/** A chat that the page has joined. Its messages are in the server's order, which is the same for all tabs. */
export class Chat {
  readonly name: string;
  /** Number of unread messages. */
  unread = 0;
  /** Whether the user has left, and the chat stays joined only to send its waiting messages. */
  isLeaving = false;
  readonly people: People;
  readonly outbox: Outbox;
  readonly #listener: ChatListener;
  readonly #channel: Channel;
  readonly #entries: Entry[] = [];
  #extent: Extent = "unknown";
  /** How many messages from before the first join are still to come. */
  #oldLeft = 0;
  #myName: string | undefined;
  #node: string | undefined;

  /** Joins the chat, as `myName()` or as a guest. */
  constructor(
    name: string,
    connection: Connection,
    myName: () => string | undefined,
    listener: ChatListener,
  ) {
    this.name = name;
    this.#listener = listener;
    this.#channel = channelOf(connection, name);
    this.people = new People(this.#channel, () => listener.people(this));
    this.outbox = new Outbox(
      (message) => this.#channel.push("new_msg", message, { timeoutMs: Infinity }),
      () => listener.outbox(this),
    );

    this.#channel.on("new_msg", (payload) => this.#received(payload));
    this.#channel.onHistory((history) => this.#resumed(history));
    this.#channel.onStatus(() => this.#statusChanged());
    // A refusal is shown in the chat.
    this.#channel
      .join(() => ({ name: myName(), device: thisDevice, since: `-${loadedMax}` }))
      .catch(() => {});
  }

  /** The name of this client in the chat. */
  get myName(): string | undefined {
    return this.#myName;
  }

  /** The people with names. In a large chat, the server may omit this tab; it is added. */
  get named(): Person[] {
    const named = this.people.list();
    const [name, node] = [this.#myName, this.#node];
    if (this.people.isComplete || name === undefined || node === undefined) return named;
    if (named.some((person) => person.name === name)) return named;
    return [
      { name, sessions: 1, since: [], nodes: [node], devices: [thisDevice], typing: false, away: false },
      ...named,
    ];
  }

  /** The oldest first. */
  get entries(): readonly Entry[] {
    return this.#entries;
  }

  get extent(): Extent {
    return this.#extent;
  }

  /** Whether the chat is known to be empty. */
  get isQuiet(): boolean {
    const lines = this.#oldLeft + this.#entries.length + this.outbox.messages.length;
    return this.#extent === "all" && lines === 0;
  }

  /** Changes the name. */
  rename(name: string): void {
    this.#myName = name;
    if (this.#channel.status === "joined") void this.#channel.push("rename", { name });
  }

  /** Sends the typing state. Does nothing without a connection. */
  type(typing: boolean): void {
    // After a failure, the next join resets the typing state.
    if (this.#channel.status === "joined") this.#channel.push("typing", { typing }).catch(() => {});
  }

  /** Stops the node. */
  killNode(): void {
    if (this.#channel.status === "joined") void this.#channel.push("kill");
  }

  /** Adds a message of the page. */
  note(text: string): void {
    this.#add({ kind: "note", text, at: new Date() });
  }

  leave(): void {
    this.#channel.leave();
    this.people.end();
  }

  #statusChanged(): void {
    const { status, reply, error } = this.#channel;
    if (status === "joined" && reply) this.#entered(reply);
    if (status === "closed" && error) this.note(`The chat does not let you in: ${error.reason}.`);
  }

  #entered(welcome: Welcome): void {
    this.#myName = welcome.name;
    this.#node = welcome.node;
    this.#listener.entered(this, welcome);
  }

  /** After each join, `count` earlier messages follow. */
  #resumed({ recovered, count }: HistoryEvent): void {
    if (this.#extent === "unknown") {
      this.#extent = recovered && count < loadedMax ? "all" : "latest";
      this.#oldLeft = count;
      this.#listener.loaded(this);
    }
    if (recovered) return;

    this.note("Some messages may be missing here.");
    this.outbox.removeAccepted();
  }

  #received(payload: unknown): void {
    const old = this.#oldLeft > 0;
    if (old) this.#oldLeft -= 1;

    const message = readMessage(payload);
    if (message === undefined) this.#add({ kind: "note", text: "A message had no text.", at: undefined });
    else this.#addMessage(message, old);
  }

  #addMessage(message: Message, old: boolean): void {
    const { id, body } = message;
    if (id === undefined) {
      this.#add({ ...message, kind: "message", own: false, old });
      return;
    }

    // Senders choose the ids, so a known one with another text is someone else's message.
    const withSameId = this.#entries
      .filter((entry) => entry.kind === "message")
      .filter((one) => one.id === id);
    const isRepeat = withSameId.some((one) => one.body === body);
    if (!isRepeat) this.#add({ ...message, kind: "message", own: isOwn(id) && withSameId.length === 0, old });
    this.outbox.remove(id);
  }

  #add(entry: Entry): void {
    if (this.#entries.length === entriesMax) {
      this.#entries.shift();
      this.#extent = "latest";
      this.#listener.dropped(this);
    }

    this.#entries.push(entry);
    this.#listener.added(this, entry);
  }
}
