/** What a workload needs of a client library. */

/** The slowest way back: a long poll times out after 20 s, and the client pauses for up to 10 s. */
export const catchUpMs = 45_000;

export type Transport = "websocket" | "longpoll";

/** `unanswered`: the client has given up, and the server may have handled the push. */
export type PushResult =
  | { readonly status: "ok"; readonly response: unknown }
  | { readonly status: "unanswered" }
  | { readonly status: "error"; readonly reason: string };

export interface RoomListener {
  /** The names of the events that `onEvent` gets. */
  readonly events: readonly string[];
  onEvent(event: string, payload: unknown): void;
  /** Called after each join, with the reply. */
  onJoin(reply: unknown): void;
  /** Called with each state of a channel with state. If the client has missed something, the event `room_gap` follows. */
  onState?(state: unknown): void;
  /** Called when the client gives the topic up, with whether it was told that the room has ended. With it, a rejoin asks for the same room. */
  onClose?(hasEnded: boolean): void;
}

export interface Room {
  readonly isJoined: boolean;
  push(event: string, payload: object): Promise<PushResult>;
}

/** One connection that the library restores by itself. */
export interface User {
  /** Whether the library repeats the push of a kept event until there is a reply. */
  readonly repeatsPushes: boolean;
  /** Joins a topic, and resumes it after each lost connection. `since` asks for its history. */
  join(topic: string, since: string | undefined, listener: RoomListener): Room;
  disconnect(): void;
}
