import type { LongPollOptions, timeoutDefaults, WebSocketOptions } from "../options/option-groups.js";
import type { SocketLimits } from "../options/socket-limits.js";
import type { SessionSource } from "../shared/http-answer.js";
import type { CheckOrigin } from "./check-origin.js";
import type { AnySocket } from "./socket-definition.js";

/** A socket with settings. */
export interface MountOptions extends Partial<Readonly<typeof timeoutDefaults>> {
  readonly socket: AnySocket;
  /** Default: `{}`. `false` turns WebSockets off. */
  readonly websocket?: WebSocketOptions | false;
  /** Default: `false`, as in Phoenix. */
  readonly longpoll?: LongPollOptions | boolean;
  readonly checkOrigin?: CheckOrigin;
  /** Reads `info.session` from the cookies. It is not called for cross-site requests without a CSRF token. */
  readonly session?: (source: SessionSource) => unknown;
  readonly limits?: Partial<SocketLimits>;
}
