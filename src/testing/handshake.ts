import type { EndpointCore } from "../endpoint/endpoint.js";
import { pathOf } from "../shared/request-path.js";
import { admitHandshake } from "../sockets/connect.js";
import type { ConnectDecision } from "../sockets/connect-decision.js";
import type { Handshake } from "../sockets/connect-request.js";
import type { Mount } from "../sockets/mount.js";
import { turn } from "./connection.js";
import type { TestedEndpoint } from "./tested-endpoint.js";

interface Request {
  /** Of the socket, without that of its transport. */
  readonly path: string;
  readonly query: string;
  readonly protocols: readonly string[];
  readonly headers: Readonly<Record<string, string>> | undefined;
}

interface Decided {
  readonly mount: Mount;
  readonly handshake: Handshake;
  readonly decision: ConnectDecision;
}

/** Starts the endpoint unless it runs, and lets it decide about the handshake that a browser would send. */
export async function shakeHands({ core, time }: TestedEndpoint, request: Request): Promise<Decided> {
  await start(core);
  time.wake();

  const { mount, handshake } = handshakeOf(core.mounts, request);
  return { mount, handshake, decision: await admitHandshake(mount, handshake) };
}

async function start(endpoint: EndpointCore): Promise<void> {
  endpoint.isTested = true;
  if (endpoint.nodeOutbox !== undefined) endpoint.nodeOutbox.staysAlone = true;
  if (endpoint.state === "idle") await endpoint.start();
  while (endpoint.state === "starting") await turn();
  if (!endpoint.serving) throw new Error("the endpoint is stopped");
}

function handshakeOf(mounts: readonly Mount[], { path, query, protocols, headers = {} }: Request) {
  for (const mount of mounts) {
    const pathParams = mount.websocket?.match(pathOf(path + mount.websocket.path));
    if (pathParams === undefined) continue;

    const handshake: Handshake = {
      transport: "websocket",
      method: "GET",
      target: `${path}${mount.websocket?.path}?${query}`,
      headers: {
        host: "localhost",
        ...(protocols.length > 0 && { "sec-websocket-protocol": protocols.join(", ") }),
        ...Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value])),
      },
      peer: { address: "127.0.0.1", port: 0 },
      secure: false,
      gone: new AbortController().signal,
      pathParams,
    };
    return { mount, handshake };
  }

  throw new Error(
    `no WebSocket at ${path}: the endpoint has ${mounts.map((mount) => mount.path).join(", ")}`,
  );
}
