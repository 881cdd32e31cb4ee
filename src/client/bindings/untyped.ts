import type { ChannelError } from "../errors.js";
import type { Handle, Resumes } from "../handle.js";
import type { AnyChannelOptions } from "../options.js";
import type { Socket } from "../socket.js";
import type { Params } from "../subscriber.js";
import type { ChannelStatus } from "../topic.js";
import type { HistoryEvent } from "../types.js";

/** What a page sees of a channel. */
export interface ChannelView {
  readonly topic: string;
  readonly status: ChannelStatus;
  readonly reply: unknown;
  readonly error: ChannelError | undefined;
  readonly state: unknown;
  readonly hasEnded: boolean;
}

/** A channel of the client, without the types of its events. */
export interface UntypedChannel extends ChannelView {
  readonly pendingCount: number;
  /** These params apply only if no other channel has joined the topic. */
  join(params: (() => Params) | undefined, resumes: Resumes): Promise<unknown>;
  /** Without params, it uses those of the previous join. */
  rejoin(params?: () => Params): Promise<unknown>;
  leave(): void;
  push(event: string, payload?: unknown, options?: object): Promise<unknown>;
  on(event: string, listener: (payload: unknown) => void): () => void;
  onHistory(listener: (event: HistoryEvent) => void): () => void;
  onState(listener: () => void): () => void;
  onStatus(listener: () => void): () => void;
  onPending(listener: () => void): () => void;
  /** A test may pass a client of its own making, which has none of these. */
  socket?(): Socket;
  handle?(): Handle;
}

export interface UntypedClient {
  channel(topic: string, options?: AnyChannelOptions): UntypedChannel;
}
