import { once } from "node:events";
import net from "node:net";
import tls from "node:tls";
import type { Address, Link, LinkHandler, Listener, Network } from "../../cluster/network.js";
import { formatHostPort } from "../../cluster/node-address.js";
import { type Certificates, contextOf } from "./certificates.js";

export interface TcpNetworkOptions {
  readonly certificates: Certificates | undefined;
  /** Timeout of the TLS handshake of an incoming connection, in milliseconds. */
  readonly tlsTimeoutMs: number;
  /** Called when an incoming connection fails before it is a link, for example in its TLS handshake. */
  readonly onFault: (remoteHost: string, reason: string) => void;
}

/** High-water mark of a socket. Node's default of 16 KiB would pause often. */
const highWaterMarkBytes = 262_144;

const reasons: Readonly<Record<string, string>> = {
  ECONNRESET: "reset",
  EPIPE: "reset",
  ECONNREFUSED: "refused",
  ETIMEDOUT: "timeout",
  EHOSTUNREACH: "unreachable",
  ENETUNREACH: "unreachable",
  ENOTFOUND: "name not found",
  EAI_AGAIN: "no answer from the name server",
  ERR_SSL_WRONG_VERSION_NUMBER: "the other node does not use tls",
  ERR_TLS_CERT_ALTNAME_INVALID: "the certificate is for a different name: set tls.serverName",
};

function reasonOf(error: NodeJS.ErrnoException): string {
  return reasons[error.code ?? ""] ?? error.code ?? error.message;
}

function attach(socket: net.Socket, remote: string, onLink: (link: Link) => LinkHandler): void {
  let reason = "end";
  const handler = onLink({
    remote,
    get queuedBytes() {
      return socket.writableLength;
    },
    write: (bytes) => !socket.writable || socket.write(bytes),
    end: () => void socket.end(),
    destroy: () => void socket.destroy(),
  });

  socket.setNoDelay(true);
  socket.on("data", (bytes: Buffer) => handler.onData(bytes));
  socket.on("drain", () => handler.onDrain());
  socket.on("error", (error) => {
    reason = reasonOf(error);
  });
  socket.on("close", () => handler.onClose(reason));
}

function createServer(options: TcpNetworkOptions, onSocket: (socket: net.Socket) => void): net.Server {
  const { certificates } = options;
  if (certificates === undefined) {
    return net.createServer({ highWaterMark: highWaterMarkBytes }, onSocket);
  }

  let used = certificates.current;
  const server = tls.createServer(
    {
      ...contextOf(used),
      requestCert: used.mutual !== false,
      rejectUnauthorized: used.mutual !== false,
      handshakeTimeout: options.tlsTimeoutMs,
    },
    onSocket,
  );

  // Before the handshake of the new connection begins.
  server.prependListener("connection", () => {
    const { current } = certificates;
    if (current === used) return;
    used = current;
    server.setSecureContext(contextOf(current));
  });
  server.on("tlsClientError", (error, socket) => {
    options.onFault(socket.remoteAddress ?? "unknown", reasonOf(error));
    socket.destroy();
  });
  return server;
}

async function listen(
  options: TcpNetworkOptions,
  address: Address,
  onLink: (link: Link) => LinkHandler,
): Promise<Listener> {
  const server = createServer(options, (socket) => {
    const { remoteAddress: host = "unknown", remotePort: port = 0 } = socket;
    attach(socket, formatHostPort({ host, port }), onLink);
  });

  /** Also connections during their TLS handshake. */
  const sockets = new Set<net.Socket>();
  server.on("connection", (socket: net.Socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });

  // Not shared with other workers of `node:cluster`: each one is a node of its own.
  server.listen({ port: address.port, host: address.host, exclusive: true });
  await once(server, "listening");
  // Later errors concern single connections. The listener stays open.
  server.on("error", (error) => options.onFault("listener", reasonOf(error)));

  // A TCP server has a port.
  const { port } = server.address() as net.AddressInfo;
  return {
    address: { host: address.host, port },
    close: () =>
      new Promise((closed) => {
        server.close(() => closed());
        for (const socket of sockets) socket.destroy();
      }),
  };
}

function connect(options: TcpNetworkOptions, { host, port }: Address, timeout: number): net.Socket {
  const secure = options.certificates?.current;
  const target = { host, port, timeout };
  if (secure === undefined) {
    // Node passes stream options on to the socket, but the type of `connect` lacks them.
    return net.connect({ ...target, highWaterMark: highWaterMarkBytes } as net.NetConnectOpts);
  }

  const name = secure.serverName ?? host;
  return tls.connect({
    ...target,
    ...contextOf(secure),
    ...(net.isIP(name) === 0 ? { servername: name } : {}),
    checkServerIdentity: (_host, certificate) => tls.checkServerIdentity(name, certificate),
  });
}

async function dial(
  options: TcpNetworkOptions,
  address: Address,
  timeoutMs: number,
  onLink: (link: Link) => LinkHandler,
): Promise<void> {
  const socket = connect(options, address, timeoutMs);
  socket.once("timeout", () => socket.destroy(new Error("timeout")));
  try {
    await once(socket, options.certificates === undefined ? "connect" : "secureConnect");
  } catch (error) {
    throw new Error(reasonOf(error as Error)); // Sockets have no other errors.
  }

  socket.setTimeout(0);
  attach(socket, formatHostPort(address), onLink);
}

/** A network over TCP, or TLS if certificates are set. */
export function tcpNetwork(options: TcpNetworkOptions): Network {
  return {
    listen: (address, onLink) => listen(options, address, onLink),
    dial: (address, timeoutMs, onLink) => dial(options, address, timeoutMs, onLink),
  };
}
