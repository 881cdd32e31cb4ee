import { existsSync } from "node:fs";
import type { RequestListener, ServerResponse } from "node:http";
import { basename, extname } from "node:path";
import serveStatic from "serve-static";

/** The page can load and connect only to its own server. */
const contentSecurityPolicy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");

const headersOfAll = {
  // A load balancer counts idle connections like clients of the chat, so HTTP connections are closed.
  connection: "close",
  "content-security-policy": contentSecurityPolicy,
  "cross-origin-opener-policy": "same-origin",
  "referrer-policy": "same-origin",
  "x-content-type-options": "nosniff",
};

/** The names of built files contain a hash, such as `main-2XJ4QK7A.js`, so their content never changes. */
const hashed = /-[0-9A-Z]{8}\.\w+(\.map)?$/;

/** Serves the files of a folder. Throws if the page was not built. */
export function servePages(folder: string): RequestListener {
  if (!existsSync(`${folder}/index.html`)) {
    throw new Error(`there is no page in ${folder}: run "npm run build" first`);
  }
  const files = serveStatic(folder, {
    acceptRanges: false,
    cacheControl: false,
    redirect: false,
    setHeaders: setCaching,
  });
  return (request, response) => {
    for (const [name, value] of Object.entries(headersOfAll)) response.setHeader(name, value);
    files(request, response, () => {
      response.writeHead(404, { "content-type": "text/plain; charset=utf-8", "cache-control": "no-store" });
      response.end("Not Found\n");
    });
  };
}

function setCaching(response: ServerResponse, path: string): void {
  const lasts = extname(path) !== ".html" && hashed.test(basename(path));
  response.setHeader("cache-control", lasts ? "public, max-age=31536000, immutable" : "no-store");
}
