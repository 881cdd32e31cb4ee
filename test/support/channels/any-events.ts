import type { EventPayload } from "../../../src/channels/channel-types.js";
import type { Socket } from "../../../src/sockets/socket-definition.js";

/** Events with any name and payload. */
export type AnyEvents = { readonly [event: string]: EventPayload };

/** The assigns that `connect` of a socket returns. */
export type AssignsOf<Given> = Given extends Socket<infer Assigns, infer _Channels> ? Assigns : never;
