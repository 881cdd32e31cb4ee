import { once } from "node:events";
import type { RequestListener, Server } from "node:http";
import type { AddressInfo } from "node:net";
import { createServer } from "../../system/node-http.js";
import { BunResponse } from "./api.js";
import type { BunRequest } from "./request.js";

/** Headers that apply to one connection only. */
const HOP_HEADERS = ["connection", "keep-alive", "transfer-encoding", "upgrade"];

/**
 * Runs the application's request listener. It expects requests of Node's HTTP server, which `Bun.serve` does not have.
 * So `Bun.serve` forwards them to a `node:http` server on the loopback interface.
 */
export class AppServer {
  readonly #server: Server;

  constructor(app: RequestListener) {
    this.#server = createServer(app);
  }

  async listen(): Promise<void> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
  }

  /** Forwards a request to the application. Rejects if the application closes the connection. */
  async answer({ request, target, peer }: BunRequest): Promise<Response> {
    const { method, body, signal } = request;
    const headers = new Headers(request.headers);
    for (const name of HOP_HEADERS) headers.delete(name);
    headers.append("x-forwarded-for", peer.address);
    // The body is streamed.
    if (body !== null) headers.delete("content-length");

    // The address of a TCP server is an AddressInfo.
    const { port } = this.#server.address() as AddressInfo;
    const options = {
      method,
      body,
      signal,
      headers,
      redirect: "manual",
      decompress: false,
      keepalive: false,
      // Otherwise Bun would use HTTP_PROXY.
      proxy: false,
    } as const;
    const answer = await fetch(`http://127.0.0.1:${port}${target}`, { ...options, duplex: "half" });

    const passedOn = new Headers(answer.headers);
    for (const name of HOP_HEADERS) passedOn.delete(name);

    // Otherwise Bun would add `application/octet-stream`, and browsers would download the page.
    const page = passedOn.has("content-type") ? answer.body : answer.body?.pipeThrough(new TransformStream());
    return new BunResponse(page ?? null, {
      status: answer.status,
      statusText: answer.statusText,
      headers: passedOn,
    });
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}
