import type { PushTypes } from "../channels/channel-definition.js";
import { refuseIfFull } from "../sockets/connect.js";
import { TOKEN_PREFIX } from "../sockets/connect-token.js";
import { createClient, RefusedError, type TestClient } from "./client.js";
import { Connection } from "./connection.js";
import { shakeHands } from "./handshake.js";
import { TestedEndpoint } from "./tested-endpoint.js";

/** Options of `connect`. */
export interface ConnectOptions {
  /** The path of the socket. Default: the first path of the endpoint. */
  readonly path?: string;
  /** Parameters that `connect` of the socket receives. */
  readonly params?: Readonly<Record<string, string>>;
  /** The token, sent as the browser client sends it. */
  readonly token?: string;
  /** Headers of the handshake, such as `cookie`. */
  readonly headers?: Readonly<Record<string, string>>;
}

/** The channels of an endpoint whose type does not tell them, such as `Endpoint`. */
type AnyChannels = {
  readonly "*": {
    readonly params: object | undefined;
    readonly joined: unknown;
    readonly sends: { readonly [event: string]: unknown };
    readonly pushes: { readonly [event: string]: PushTypes<unknown, unknown> };
  };
};

/**
 * Connects to an endpoint in the same process, which needs no port. Starts the endpoint unless it runs. Rejects with a
 * {@link RefusedError} when the server refuses the connection, or with the error that a callback has thrown.
 *
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { connect } from "simurgh/testing";
 *
 * const ada = await connect(endpoint, { params: { name: "Ada" } });
 * const lobby = ada.channel("chat:lobby");
 * await lobby.join();
 *
 * endpoint.broadcast("chat:lobby", "said", { body: "Hello!" });
 * assert.deepEqual(await lobby.received("said"), [{ body: "Hello!" }]);
 * ```
 */
export async function connect<Channels = AnyChannels>(
  endpoint: { readonly types?: Channels; stop(): Promise<void> },
  options: ConnectOptions = {},
): Promise<TestClient<Channels>> {
  const tested = TestedEndpoint.of(endpoint, "connect");
  const { path = tested.core.mounts[0]?.path ?? "", params, token, headers } = options;

  const query = new URLSearchParams({ ...params, vsn: "2.0.0" });
  const protocols = token === undefined ? [] : ["phoenix", TOKEN_PREFIX + btoa(token)];
  const { mount, decision: admitted } = await shakeHands(tested, {
    path,
    query: String(query),
    protocols,
    headers,
  });
  const full = admitted.kind === "accepted" ? refuseIfFull(mount, "websocket") : undefined;
  const decision = full ?? admitted;

  if (decision.kind === "refused") {
    if (decision.cause !== undefined) throw decision.cause;
    throw new RefusedError(`connect to ${mount.path}`, decision.answer.status, decision.answer);
  }

  const client = createClient(new Connection(tested, mount, decision));
  // The types of the channels only restrict the callers.
  return client as unknown as TestClient<Channels>;
}
