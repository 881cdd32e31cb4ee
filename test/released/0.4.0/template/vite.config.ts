import { randomUUID } from "node:crypto";
import { Server } from "node:http";
import { defineConfig, type ViteDevServer } from "vite";
import app from "./src/server.ts";

/** Adds the server to that of `npm run dev`. Vite restarts both when the code of the server changes. */
async function configureServer({ httpServer, middlewares }: ViteDevServer) {
  if (!(httpServer instanceof Server)) return; // in tests
  const endpoint = app({ secretKeyBase: randomUUID() }, middlewares);
  httpServer.once("close", () => endpoint.stop());
  await endpoint.attach(httpServer);
}

/** `npm run build` writes the page to `dist/web`, and the server to `dist/server.js`. */
export default defineConfig({
  plugins: [{ name: "server", configureServer }],
  builder: {},
  environments: {
    // Keeps the old files: open pages may load them during a deploy.
    client: { build: { outDir: "dist/web", emptyOutDir: false } },
    ssr: { build: { ssr: "src/server.ts", outDir: "dist", emptyOutDir: false } },
  },
});
