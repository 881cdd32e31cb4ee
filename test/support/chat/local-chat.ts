import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Endpoint, fileStore } from "simurgh";
import { onTestFinished } from "vitest";
import chat from "../../../examples/chat/src/server.js";
import { local } from "../../../src/adapters/memory/local-engine.js";
import { DASHBOARD_PATH } from "../../../src/dashboard/dashboard.js";
import { setAppHost } from "../../../src/endpoint/app-host.js";
import { silentLogger } from "../../../src/system/logger.js";
import { type Browser, startBrowser } from "../browser/browser.js";
import { Relay } from "../relay.js";
import { ChatPage } from "./chat-page.js";

export const dashboardToken = "token-of-at-least-20-bytes";

/** One node of the chat example in this process, so that a test can broadcast anything, and a browser. */
export interface LocalChat {
  readonly endpoint: Endpoint;
  readonly browser: Browser;
  readonly port: number;
  /** Without a token. */
  readonly dashboardUrl: string;
  open(hash?: string): Promise<ChatPage>;
  /** Opens a tab whose network the test can cut. */
  openRelayed(hash?: string): Promise<{ readonly tab: ChatPage; readonly relay: Relay }>;
}

/** The example must be built. Everything ends with the test. */
export async function startLocalChat(executablePath: string): Promise<LocalChat> {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-store-"));
  const node = {
    name: "n1@test",
    pubsub: local(),
    store: fileStore({ folder }),
    secretKeyBase: randomUUID(),
    supervised: false,
    local: true,
    logger: silentLogger,
  };
  setAppHost({ context: node });
  const endpoint = chat(node);
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1", dashboardToken });
  const browser = await startBrowser(executablePath);

  onTestFinished(async () => {
    await browser.close();
    await endpoint.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  return {
    endpoint,
    browser,
    port,
    dashboardUrl: `http://127.0.0.1:${port}${DASHBOARD_PATH}`,
    open: (hash = "") => ChatPage.open(browser, `http://127.0.0.1:${port}/${hash}`),
    openRelayed: async (hash = "") => {
      const relay = await Relay.start(`127.0.0.1:${port}`);
      return { tab: await ChatPage.open(browser, `http://${relay.address}/${hash}`), relay };
    },
  };
}
