import type { Client } from "../connect.js";
import type { ConnectError } from "../errors.js";
import type { ConnectionStatus } from "../socket.js";
import { type Binding, createBinding } from "./binding.js";

/** Whether a client is connected. */
export interface ConnectionState {
  readonly status: ConnectionStatus;
  /** Why the server has refused the client, or why there has been no connection for some seconds. Undefined while there is one. */
  readonly error: ConnectError | undefined;
}

/** What a binding needs of a client, whatever its application. */
export type Connectable = Pick<Client, "status" | "error" | "onStatus">;

export const initialConnection: ConnectionState = { status: "connecting", error: undefined };

/** The `status` and `error` of a client. */
export function bindConnection(client: Connectable): Binding<ConnectionState> {
  let state = initialConnection;

  function get(): ConnectionState {
    const { status, error } = client;
    if (status !== state.status || error !== state.error) state = { status, error };
    return state;
  }

  return createBinding({ initial: initialConnection, get, watch: (changed) => client.onStatus(changed) });
}
