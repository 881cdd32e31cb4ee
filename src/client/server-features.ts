/** All that differs between the servers that the client works with: this release, earlier ones, and Phoenix. */

import type { ServerLimits } from "./message-rate.js";
import type { ConnectOptions } from "./options.js";
import type { ServerReply } from "./wire.js";

/** A connection's user, as the server sees them. */
export interface Identity {
  /** From 0.6 on, a socket with `auth` sends both. They are empty for a client without a token. */
  readonly user_hash?: string | undefined;
  readonly claims_hash?: string;
  /** From 0.7 on, if the server can tell that two connections have the same assigns and permissions. */
  readonly assigns_hash?: string | undefined;
}

/** The response to the first heartbeat. That of Phoenix and of Simurgh 0.1 is empty; that of 0.2 has no `revision`. */
export interface Hello extends Partial<ServerLimits>, Identity {
  readonly revision?: number;
}

export interface ServerFeatures {
  /** The names of the events of a topic with history. Simurgh 0.1 uses names that an application can also use. */
  readonly historyEvent: string;
  readonly positionEvent: string;
  /** Whether a joined client can ask for earlier messages. */
  readonly replaysOnRequest: boolean;
  /** Whether the server's own refusals have a `code`. */
  readonly sendsCodes: boolean;
  /** Whether a push can be marked as retried or late. */
  readonly knowsLatePushes: boolean;
  /** Whether channels can have state. With other servers, `room_state` is an event of the application. */
  readonly hasRooms: boolean;
  /** Whether a join can name the room that the client was in. Other servers would pass that param to the application. */
  readonly knowsRejoins: boolean;
  /** Whether the server names an optimistic push before the first state that has it. */
  readonly namesCommits: boolean;
  /** Whether the server lets no push overtake one that has failed in an outage. */
  readonly keepsOrder: boolean;
  /** Whether clients can set their own presence, and get that of the others in the compact format. */
  readonly hasClientPresence: boolean;
}

export function featuresOf({ frame_bytes, revision = 0 }: Hello): ServerFeatures {
  const knowsClient = frame_bytes !== undefined;
  return {
    historyEvent: knowsClient ? "phx_history" : "history",
    positionEvent: knowsClient ? "phx_position" : "position",
    replaysOnRequest: knowsClient,
    sendsCodes: revision >= 1,
    knowsLatePushes: revision >= 1,
    hasRooms: revision >= 1,
    knowsRejoins: revision >= 2,
    namesCommits: revision >= 2,
    keepsOrder: revision >= 3,
    hasClientPresence: revision >= 4,
  };
}

/**
 * The param `since` of a join. Simurgh 0.1 learns the name of the client only from it. In a topic that is not known to have history,
 * it may be a param of the application, so only the option `history` adds the name there.
 */
export function sinceParam(
  since: unknown,
  hasHistory: boolean,
  client: { readonly name: string; readonly options: ConnectOptions },
): unknown {
  const addsName = hasHistory || (client.options.history && typeof since === "string");
  return addsName ? `${since},${client.name}` : since;
}

/** The exact reasons of servers without codes, as far as the client acts on them. */
const codesByReason = new Map<unknown, string>([
  ["join crashed", "join_crashed"],
  ["join timeout", "join_timeout"],
  ["too many joins", "too_many_joins"],
  ["rate limited", "rate_limited"],
  ["history not available", "history_not_available"],
  ["token unavailable", "token_unavailable"],
  ["token other subject", "token_other_subject"],
  ["too many tokens", "too_many_tokens"],
]);

/** The reply as this release's server would have sent it. */
export function withCode(reply: ServerReply, features: ServerFeatures): ServerReply {
  if (features.sendsCodes || reply.status === "ok") return reply;
  return { ...reply, code: codesByReason.get(Object(reply.response).reason) };
}
