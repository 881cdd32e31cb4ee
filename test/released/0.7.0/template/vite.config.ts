import { randomUUID } from "node:crypto";
import { Server } from "node:http";
import react from "@vitejs/plugin-react";
import { fileStore } from "simurgh";
import { defineConfig, type ViteDevServer } from "vite";
import app from "./src/server.ts";

/** Adds the server to that of `npm run dev`. Vite restarts both when the code of the server changes. */
async function configureServer({ httpServer, middlewares }: ViteDevServer) {
  if (!(httpServer instanceof Server)) return; // in tests
  // Rooms are kept in the folder .simurgh. Delete it to begin without them.
  const endpoint = app({ secretKeyBase: randomUUID(), store: fileStore() }, middlewares);
  httpServer.once("close", () => endpoint.stop());
  await endpoint.attach(httpServer);
}

/** `npm run build` writes the page to `dist/web`, and the server to `dist/server.js`. */
export default defineConfig({
  plugins: [react(), { name: "server", configureServer }],
  server: { watch: { ignored: ["**/.simurgh/**"] } },
  builder: {},
  environments: {
    // Keeps the old files: open pages may load them during a deploy.
    client: { build: { outDir: "dist/web", emptyOutDir: false } },
    ssr: { build: { ssr: "src/server.ts", outDir: "dist", emptyOutDir: false } },
  },
});
