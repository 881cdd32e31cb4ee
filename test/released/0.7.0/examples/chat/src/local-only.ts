import type { RequestListener } from "node:http";

/** Host names of this machine, with any port. */
const localHost = /^(localhost|127(\.\d{1,3}){3}|\[::1\])(:\d+)?$/i;

/**
 * Whether a request has a host name of this machine. With DNS rebinding, a page of another site can send requests here,
 * but they have the name of that site.
 */
export function isLocalHost(host: string | undefined): boolean {
  return localHost.test(host ?? "");
}

/** Answers requests for other hosts with 403, and passes the others to `next`. */
export function localOnly(next: RequestListener): RequestListener {
  return (request, response) => {
    if (isLocalHost(request.headers.host)) return next(request, response);
    response.writeHead(403, { "content-type": "text/plain; charset=utf-8", connection: "close" });
    response.end("This is a development server: open it as localhost, or start it with --host.\n");
  };
}
