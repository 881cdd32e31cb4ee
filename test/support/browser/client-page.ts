import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { createEndpoint, type Endpoint, type EndpointOptions } from "simurgh";
import { onTestFinished } from "vitest";
import { silentLogger } from "../../../src/system/logger.js";

/** `CLIENT_MODULE` names another build of the client, such as the `dist/client.js` of a release, relative to the repository. */
export const clientModule = fileURLToPath(
  new URL(`../../../${process.env.CLIENT_MODULE ?? "src/client.ts"}`, import.meta.url),
);

interface Site {
  readonly origin: string;
  readonly endpoint: Endpoint;
}

let script: Promise<string> | undefined;

/** The client as a classic script, which defines the global `simurgh`. */
export function clientScript(): Promise<string> {
  script ??= build({ entryPoints: [clientModule], bundle: true, globalName: "simurgh", write: false }).then(
    ({ outputFiles }) => outputFiles[0]?.text ?? "",
  );
  return script;
}

/**
 * Serves an endpoint until the test ends, and on the same port pages that have the global `simurgh`. `routes` gets the requests below
 * `/auth`.
 */
export async function servePages(options: EndpointOptions, routes?: RequestListener): Promise<Site> {
  const html = `<!doctype html><link rel="icon" href="data:,"><script>${await clientScript()}</script><a href="/next">next</a>`;
  return serveSite(options, (request, response) => {
    if (routes && request.url?.startsWith("/auth")) routes(request, response);
    else response.setHeader("content-type", "text/html; charset=utf-8").end(html);
  });
}

/** Serves an endpoint until the test ends. `pages` gets all other requests. */
export async function serveSite(options: EndpointOptions, pages: RequestListener): Promise<Site> {
  const server = createServer(pages);
  const endpoint = createEndpoint({ logger: silentLogger, secretKeyBase: "a".repeat(64), ...options });
  await endpoint.attach(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(async () => {
    await endpoint.stop();
    server.close().closeAllConnections();
  });

  const { port } = server.address() as AddressInfo; // It listens on TCP.
  return { origin: `http://127.0.0.1:${port}`, endpoint };
}
