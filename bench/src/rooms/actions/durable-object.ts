/**
 * The rooms of the workloads in workerd, tuned by hand: the actions of one turn share a commit and a diff, and an action writes only
 * its own row. workerd holds back each message until the writes before it are on the disk. Repeated actions are not recognised.
 */

import { type Card, cardsOf, keyOf, numberAt, streamWords } from "./model.js";

// The parts of workerd's API that this file uses.
interface Socket {
  send(text: string): void;
}

interface Sql {
  exec<Row>(query: string, ...values: readonly (string | number)[]): { toArray(): Row[] };
}

interface Context {
  readonly storage: { readonly sql: Sql };
  acceptWebSocket(socket: Socket): void;
  getWebSockets(): Socket[];
}

interface Rooms {
  idFromName(name: string): unknown;
  get(id: unknown): { fetch(request: Request): Promise<Response> };
}

declare const WebSocketPair: new () => { 0: Socket; 1: Socket };

type Change = readonly ["set" | "append", path: readonly (string | number)[], value: unknown];

const topicOf = (request: Request) => new URL(request.url).searchParams.get("topic") ?? "";

export default {
  fetch: (request: Request, { ROOMS }: { ROOMS: Rooms }) =>
    ROOMS.get(ROOMS.idFromName(topicOf(request))).fetch(request),
};

export class Room {
  readonly #context: Context;
  readonly #sql: Sql;
  #topic = "";
  #count = 0;
  /** By their index, or in a board by id by their key. */
  #cards = new Map<number | string, Card>();

  /** The actions of this turn. Each returns what it has to send after the diff. */
  readonly #waiting: ((changes: Change[]) => () => void)[] = [];

  constructor(context: Context) {
    this.#context = context;
    this.#sql = context.storage.sql;

    this.#sql.exec("create table if not exists room (topic text, count integer)");
    this.#sql.exec("create table if not exists cards (id integer primary key, json text)");
    this.#sql.exec("create table if not exists words (id integer primary key, word text)");
    this.#load();
  }

  /** Accepts a WebSocket. Other requests get the count. */
  fetch(request: Request): Response {
    if (this.#topic === "") this.#create(topicOf(request));
    if (!request.headers.has("upgrade")) return Response.json({ count: this.#count });

    const { 0: webSocket, 1: own } = new WebSocketPair();
    const upgrade = { status: 101, webSocket };
    this.#context.acceptWebSocket(own);
    return new Response(null, upgrade);
  }

  webSocketMessage(socket: Socket, text: string): void {
    const [joinRef, ref, , event, payload]: unknown[] = JSON.parse(text);
    const reply = (response: object) =>
      socket.send(JSON.stringify([joinRef, ref, this.#topic, "phx_reply", { status: "ok", response }]));

    switch (event) {
      case "phx_join":
        reply({});
        socket.send(this.#frame("room_state", { state: this.#state }));
        break;
      case "act":
        this.#enqueue((changes) => {
          if (this.#cards.size > 0) changes.push(this.#move(numberAt(payload, "id"), numberAt(payload, "x")));
          const count = ++this.#count;
          return () => reply({ count });
        });
        break;
      case "stream":
        reply({});
        void streamWords(numberAt(payload, "words"), (word, isLast) => this.#append(word, isLast));
        break;
    }
  }

  /** workerd requires a handler. The room has nothing to forget. */
  webSocketClose(): void {}

  get #isById(): boolean {
    return this.#topic.startsWith("object:") || this.#topic.startsWith("viewed:");
  }

  get #state(): object {
    const cards = this.#isById ? Object.fromEntries(this.#cards) : [...this.#cards.values()];
    return { count: this.#count, cards };
  }

  #keyOf(id: number): number | string {
    return this.#isById ? keyOf(id) : id;
  }

  #create(topic: string): void {
    this.#sql.exec("insert into room values (?, 0)", topic);
    for (const card of cardsOf(topic))
      this.#sql.exec("insert into cards values (?, ?)", card.id, JSON.stringify(card));
    this.#load();
  }

  #load(): void {
    const [room] = this.#sql
      .exec<{ topic: string; count: number }>("select topic, count from room")
      .toArray();
    const [words] = this.#sql.exec<{ count: number }>("select count(*) as count from words").toArray();
    const cards = this.#sql.exec<{ json: string }>("select json from cards order by id").toArray();

    this.#topic = room?.topic ?? "";
    this.#count = (room?.count ?? 0) + (words?.count ?? 0);
    this.#cards = new Map(cards.map(({ json }, id) => [this.#keyOf(id), JSON.parse(json)]));
  }

  #move(id: number, x: number): Change {
    const key = this.#keyOf(id);
    const card = this.#cards.get(key);
    if (card === undefined) throw new RangeError("there is no such card");

    card.x = x;
    this.#sql.exec("update cards set json = ? where id = ?", JSON.stringify(card), id);
    return ["set", ["cards", key, "x"], x];
  }

  #append(word: string, isLast: boolean): void {
    this.#enqueue((changes) => {
      this.#sql.exec("insert into words values (?, ?)", ++this.#count, word);
      changes.push(["append", ["text"], word]);

      return () => {
        if (isLast) this.#broadcast("streamed", {});
      };
    });
  }

  #enqueue(action: (changes: Change[]) => () => void): void {
    this.#waiting.push(action);
    if (this.#waiting.length === 1) setTimeout(() => this.#commit(), 0);
  }

  #commit(): void {
    const changes: Change[] = [];
    const answers = this.#waiting.splice(0).map((action) => action(changes));

    // In a text, the rows of the words are the count, which saves a write.
    if (!this.#topic.startsWith("text:")) this.#sql.exec("update room set count = ?", this.#count);
    changes.push(["set", ["count"], this.#count]);

    this.#broadcast("room_diff", { changes, version: this.#count });
    for (const answer of answers) answer();
  }

  #broadcast(event: string, payload: object): void {
    const frame = this.#frame(event, payload);
    for (const socket of this.#context.getWebSockets()) socket.send(frame);
  }

  #frame(event: string, payload: object): string {
    return JSON.stringify([null, null, this.#topic, event, payload]);
  }
}
