import type { ChannelError } from "../../client/errors.js";
import type { Socket } from "../../client/socket.js";
import type { ChannelStatus } from "../../client/topic.js";
import type { StoredUpdates } from "../document-state.js";

/** The handle of a topic whose channel uses `withDocument`. */
export interface DocumentChannel {
  readonly topic: string;
  readonly status: ChannelStatus;
  readonly reply: { readonly canWrite?: boolean } | undefined;
  readonly error: ChannelError | undefined;
  readonly state: StoredUpdates | undefined;
  readonly hasEnded: boolean;
  socket(): Socket;
  join(params: unknown): Promise<unknown>;
  leave(): void;
  push(event: string, payload: object, options: { signal: AbortSignal }): Promise<unknown>;
  on(event: string, listener: () => void): () => void;
  onState(listener: (state: StoredUpdates) => void): () => void;
  onStatus(listener: () => void): () => void;
}
