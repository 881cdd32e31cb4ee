import type { RequestListener, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { EndpointCore } from "../endpoint/endpoint.js";
import { stackOf } from "../shared/errors.js";
import type { HttpAnswer } from "../shared/http-answer.js";
import { pathOf } from "../shared/request-path.js";
import { onRejection } from "../shared/result.js";
import { STATUS_CODES, validateHeaderName, validateHeaderValue } from "../system/node-http.js";
import { FAILED, NODE_HEADER } from "./http-routes.js";

/** Wraps the application's request listener. If it throws or rejects, the error is logged and the client gets a 500. */
export function guardListener(app: RequestListener, { logger, reportError }: EndpointCore): RequestListener {
  return (request, response) => {
    const crashed = (cause: unknown): void => {
      logger.error("http listener crashed", { path: pathOf(request.url ?? "/"), error: stackOf(cause) });
      reportError(cause, { kind: "http" });
      fail(response);
    };
    try {
      onRejection(app(request, response), crashed);
    } catch (cause) {
      crashed(cause);
    }
  };
}

/** Responds with 500, or closes the connection if another response has begun. */
export function fail(response: ServerResponse): void {
  if (response.writableEnded) return;
  if (response.headersSent) {
    response.destroy();
    return;
  }

  // These headers describe a body that is not sent.
  for (const name of response.getHeaderNames()) if (name.startsWith("content-")) response.removeHeader(name);
  send(response, FAILED);
}

export function send(response: ServerResponse, { status, headers = {}, body = "" }: HttpAnswer): void {
  response.statusCode = status;
  // Responses of HTTP/2 have no `setHeaders`.
  for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
  // Without it some proxies keep the answer until the connection is closed. Node does not add it for HTTP/1.0.
  if (body !== "") response.setHeader("content-length", Buffer.byteLength(body));
  response.end(body);
}

const CLIENT_ERRORS: Readonly<Record<string, number>> = {
  HPE_HEADER_OVERFLOW: 431,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  ERR_HTTP_REQUEST_TIMEOUT: 408,
};

/** Milliseconds that a client has to read the response before its connection is closed. */
const LINGER_MS = 1_000;

/** Responds on a socket that Node's HTTP server no longer handles, and closes it. Throws for an invalid header. */
export function answerAndClose(
  socket: Socket,
  nodeName: string,
  { status, headers, body = "" }: HttpAnswer,
): void {
  const length = String(Buffer.byteLength(body));
  const defaults = { Date: new Date().toUTCString(), [NODE_HEADER]: nodeName };
  const framing = { "content-length": length, connection: "close" };
  const lines = Object.entries({ ...defaults, ...headers, ...framing }).map(([name, value]) => {
    validateHeaderName(name);
    validateHeaderValue(name, value);
    return `${name}: ${value}\r\n`;
  });

  writeAndClose(socket, `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ""}\r\n${lines.join("")}\r\n${body}`);
}

/** Data that the client still sends is read and dropped for a moment: unread data would reset the connection, and lose the response. */
export function writeAndClose(socket: Socket, response: string | Uint8Array): void {
  if (!socket.writable) {
    socket.destroy();
    return;
  }

  // Listeners of Node's parser, if it has failed.
  socket.removeAllListeners("data");
  for (const event of ["end", "error"]) socket.on(event, () => socket.destroy());
  socket.on("data", () => {}).resume();

  socket.end(response);
  const deadline = setTimeout(() => socket.destroy(), LINGER_MS);
  socket.once("close", () => clearTimeout(deadline));
}

/** Responds to invalid requests and timeouts with the same status as Node, and adds the headers. */
export function answerClientError(
  server: Server,
  { name, guards: { reports } }: EndpointCore,
): (error: NodeJS.ErrnoException, socket: Socket) => void {
  return (error, socket) => {
    const { code = "" } = error;
    if (code === "HPE_HEADER_OVERFLOW") reports.exceeded("headerBytesMax");
    if (code === "ERR_HTTP_REQUEST_TIMEOUT") reports.exceeded("headersTimeoutMs or requestTimeoutMs");

    // Node stores the current response here. After its headers, a second response would be read as its body.
    const { _httpMessage: response } = socket as { _httpMessage?: ServerResponse };
    if (response?.headersSent || !server.listening) socket.destroy(error);
    else answerAndClose(socket, name, { status: CLIENT_ERRORS[code] ?? 400 });
  };
}
