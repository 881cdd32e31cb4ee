import { ChannelError } from "simurgh/client";
import type { ChatMessage } from "../chat.js";
import { topicPrefix } from "../limits.js";
import type { Connection } from "./connection.js";
import { thisDevice } from "./device.js";
import { isOwn, rememberOwn } from "./memory.js";
import { People, type Person } from "./people.js";

const channelOf = ({ client }: Connection, name: string) => client.channel(`${topicPrefix}${name}`);
type Channel = ReturnType<typeof channelOf>;

/** The reply to a join. */
export type Welcome = NonNullable<Channel["reply"]>;

/** A message in the list of a chat. */
export interface MessageEntry {
  readonly kind: "message";
  readonly id: string;
  readonly own: boolean;
  /** Whether it was sent before the page was loaded. */
  readonly old: boolean;
  readonly name: string;
  readonly body: string;
  /** The local time until the server has answered. */
  at: Date;
  /** Undefined until the server has answered. */
  node: string | undefined;
  status: "pending" | "sent" | "failed";
  /** The reason of the failure. */
  fault: string | undefined;
}

/** A message of the page itself. */
export interface NoteEntry {
  readonly kind: "note";
  readonly id: string;
  readonly text: string;
  readonly at: Date;
}

/** A line in the list of a chat. */
export type Entry = MessageEntry | NoteEntry;

/** The events of a chat. */
export interface ChatListener {
  entered(chat: Chat, welcome: Welcome): void;
  added(chat: Chat, entry: Entry): void;
  changed(chat: Chat, entry: Entry): void;
  dropped(chat: Chat, entry: Entry): void;
  /** The number of earlier messages is known. */
  loaded(chat: Chat): void;
  /** The people in the chat, or their typing state, have changed. */
  people(chat: Chat): void;
}

/** Maximum number of lines. The oldest are removed. */
const entriesMax = 500;
/** The page starts with the latest 50 messages. */
const since = "-50";

/** A chat that the page has joined. */
export class Chat {
  readonly name: string;
  /** Number of unread messages. */
  unread = 0;
  readonly people: People;
  readonly #listener: ChatListener;
  readonly #channel: Channel;
  readonly #entries = new Map<string, Entry>();
  #myName: string | undefined;
  #node: string | undefined;
  /** Messages still to come that were sent before the page was loaded. Undefined before the first join. */
  #oldCount: number | undefined;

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
    this.#channel.on("new_msg", (message) => this.#received(message));
    this.#channel.on("history", ({ recovered, count }) => {
      if (this.#oldCount === undefined) {
        this.#oldCount = count;
        this.#listener.loaded(this);
      }
      if (!recovered) this.note("Some messages may be missing here.");
    });
    this.#channel.onStatus(() => this.#statusChanged());
    // A refusal is shown in the chat.
    this.#channel.join(() => ({ name: myName(), device: thisDevice, since })).catch(() => {});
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

  /** Whether nothing was said. Undefined: not known yet. */
  get isQuiet(): boolean | undefined {
    return this.#oldCount === undefined ? undefined : this.#entries.size === 0 && this.#oldCount <= 0;
  }

  /** The oldest first. */
  get entries(): Iterable<Entry> {
    return this.#entries.values();
  }

  /** Sends a message. Without a connection it is sent later. */
  send(body: string): void {
    const entry: MessageEntry = {
      kind: "message",
      id: makeId(),
      own: true,
      old: false,
      name: this.#myName ?? "",
      body,
      at: new Date(),
      node: undefined,
      status: "pending",
      fault: undefined,
    };
    rememberOwn(entry.id);
    this.#add(entry);
    void this.#push(entry);
  }

  /** Sends a failed message again. */
  retry(entry: MessageEntry): void {
    entry.status = "pending";
    entry.fault = undefined;
    this.#listener.changed(this, entry);
    void this.#push(entry);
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
    this.#add({ kind: "note", id: makeId(), text, at: new Date() });
  }

  leave(): void {
    this.#channel.leave();
    this.people.end();
  }

  async #push(entry: MessageEntry): Promise<void> {
    try {
      await this.#channel.push("new_msg", { id: entry.id, body: entry.body });
      if (entry.status === "pending") this.#settle(entry);
    } catch (error) {
      if (entry.status !== "pending") return;
      if (!(error instanceof ChannelError)) return this.#settle(entry, "you are not in the chat");
      // Clients show a message with the same id once.
      if (error.status === "timeout") return this.#push(entry);
      this.#settle(entry, error.issues[0]?.message ?? error.reason ?? "refused");
    }
  }

  #settle(entry: MessageEntry, fault?: string): void {
    entry.status = fault === undefined ? "sent" : "failed";
    entry.fault = fault;
    this.#listener.changed(this, entry);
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

  #received(message: ChatMessage): void {
    const old = this.#oldCount !== undefined && this.#oldCount-- > 0;
    const known = this.#entries.get(message.id);
    if (known === undefined) {
      this.#add({
        ...message,
        kind: "message",
        own: isOwn(message.id),
        old,
        at: new Date(message.at),
        status: "sent",
        fault: undefined,
      });
    } else if (known.kind === "message" && known.own && known.node === undefined) {
      known.at = new Date(message.at);
      known.node = message.node;
      this.#settle(known);
    }
  }

  #add(entry: Entry): void {
    this.#entries.set(entry.id, entry);
    this.#listener.added(this, entry);
    for (const [id, oldest] of this.#entries) {
      if (this.#entries.size <= entriesMax) return;
      this.#entries.delete(id);
      this.#listener.dropped(this, oldest);
    }
  }
}

/** `crypto.randomUUID` exists only on secure origins. */
function makeId(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}
