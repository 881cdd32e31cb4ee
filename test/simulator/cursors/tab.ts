import { Presence } from "phoenix";
import { z } from "zod";
import { channel } from "../../../src/index.js";
import type { RoomClient, RoomNode } from "../../support/rooms/room-cluster.js";
import { settled } from "../pages/time.js";

export const board = channel<object, { name: string }>()
  .join()
  .presence(z.looseObject({ x: z.number() }), ({ name }) => ({ name }));

/** The positions of the cursors, by the names of their tabs. */
export type Positions = Record<string, number>;

/** A Phoenix client with a cursor that only moves to the right. */
export class Tab {
  readonly name: string;
  readonly topic: string;
  readonly node: RoomNode;
  readonly client: RoomClient;
  x = 0;
  isShown = false;
  readonly #lists: Positions[] = [];
  #state: object = {};

  static async open(node: RoomNode, topic: string, name: string): Promise<Tab> {
    const client = await node.connect(topic, name);
    await settled(client.push("phx_join"));
    return new Tab(name, topic, node, client);
  }

  private constructor(name: string, topic: string, node: RoomNode, client: RoomClient) {
    this.name = name;
    this.topic = topic;
    this.node = node;
    this.client = client;
  }

  move(fields = {}): void {
    this.isShown = true;
    void this.client.push("phx_set_presence", { value: { x: ++this.x, ...fields } });
  }

  hide(): void {
    this.isShown = false;
    void this.client.push("phx_set_presence", { value: null });
  }

  /** Every list that phoenix.js has shown. Throws if one has a cursor twice. */
  get lists(): readonly Positions[] {
    for (const { event, payload } of this.client.events.splice(0)) {
      if (event === "presence_state") this.#state = Presence.syncState(this.#state, payload);
      if (event === "presence_diff") this.#state = Presence.syncDiff(this.#state, Object(payload));

      const metas = Object.values(this.#state).flatMap((presence) => presence.metas);
      const list = Object.fromEntries(metas.map(({ name, x }) => [name, x]));
      if (Object.keys(list).length < metas.length) throw new Error(`${this.name} shows a cursor twice`);
      this.#lists.push(list);
    }
    return this.#lists;
  }
}
