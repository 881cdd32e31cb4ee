import type { RequestListener } from "node:http";
import { fileURLToPath } from "node:url";
import serveStatic from "serve-static";

const files = serveStatic(fileURLToPath(new URL("web", import.meta.url)));

/** Serves `dist/web`. Unknown addresses get `index.html`, so that the page can have a router. */
export const builtPage: RequestListener = (request, response) => {
  files(request, response, () => {
    request.url = "/";
    files(request, response, () => response.writeHead(404).end());
  });
};
