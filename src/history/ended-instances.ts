import { roomEndedBy } from "./boundaries.js";

/** For each topic. A message is late by seconds, so only the latest rooms matter. */
const INSTANCES_MAX = 256;

/** The rooms that have ended in the topics that this node has open, as far as their boundaries tell. */
export class EndedInstances {
  readonly #messagesOf: (topic: string) => readonly { readonly id: string }[];
  /** Without the topics that have no rooms, which are never loaded. */
  readonly #byTopic = new Map<string, Set<string>>();

  constructor(messagesOf: (topic: string) => readonly { readonly id: string }[]) {
    this.#messagesOf = messagesOf;
  }

  /** From now on, the topic's boundaries are remembered even if the history drops them. The node MUST have its messages. */
  load(topic: string): void {
    if (this.#byTopic.has(topic)) return;

    this.#byTopic.set(topic, new Set());
    for (const { id } of this.#messagesOf(topic)) this.note(topic, id);
  }

  has(topic: string, instance: string): boolean {
    this.load(topic);
    return this.#byTopic.get(topic)?.has(instance) === true;
  }

  /** Call it for each new message. */
  note(topic: string, id: string): void {
    const instance = roomEndedBy(id);
    const ended = instance === undefined ? undefined : this.#byTopic.get(topic);
    if (instance === undefined || ended === undefined) return;

    ended.add(instance);
    const [oldest = ""] = ended;
    if (ended.size > INSTANCES_MAX) ended.delete(oldest);
  }

  close(topic: string): void {
    this.#byTopic.delete(topic);
  }
}
