/** The API of JetStream, which is JSON over requests. */

import type { Msg, MsgHdrs, NatsConnection } from "@nats-io/transport-node";
import { SERVER_TIMEOUT_MS } from "../../shared/server-connection.js";
import { JetStreamError } from "../connection/nats-errors.js";

export const NANOSECONDS_PER_MS = 1_000_000;

/** What this store needs of the client library. */
export interface Client {
  readonly connection: NatsConnection;
  readonly isVersion2_9: boolean;
  readonly createHeaders: () => MsgHdrs;
  readonly createInbox: () => string;
}

export interface StreamConfig {
  readonly name: string;
  readonly description?: string;
  readonly storage: string;
  readonly retention: string;
  readonly num_replicas: number;
  readonly max_age: number;
  readonly max_msgs_per_subject: number;
  readonly max_msgs?: number;
  readonly max_bytes?: number;
  readonly discard?: string;
  readonly persist_mode?: string;
}

export interface StreamInfo {
  readonly config: StreamConfig;
  /** `subjects` has those that the request has asked for, if they have messages. */
  readonly state: { readonly last_seq: number; readonly last_ts: string; readonly subjects?: object };
  /** The time of the server that answers. Version 2.9 leaves it out. */
  readonly ts?: string;
  /** A single server leaves out the name, or all of it. */
  readonly cluster?: {
    readonly name?: string;
    readonly leader?: string;
    /** Without the leader. */
    readonly replicas?: readonly { readonly name: string; readonly current: boolean }[];
  };
}

/** Throws a `JetStreamError` if the reply is one. */
export function answerOf<Answer>(reply: Msg): Answer {
  const answer = reply.json<Answer & { readonly error?: ConstructorParameters<typeof JetStreamError>[0] }>();
  if (answer.error !== undefined) throw new JetStreamError(answer.error);
  return answer;
}

export async function callApi<Answer>(
  { connection }: Client,
  name: string,
  body: object = {},
): Promise<Answer> {
  const options = { timeout: SERVER_TIMEOUT_MS };
  return answerOf(await connection.request(`$JS.API.${name}`, JSON.stringify(body), options));
}
