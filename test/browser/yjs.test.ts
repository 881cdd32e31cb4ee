import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { EditorTab, type Site, type Visit } from "../fixtures/yjs/editor-tab.js";
import { pidOf } from "../support/chat/chat-nodes.js";
import { type Fleet, startFleet, untilGone } from "../support/fleet/fleet.js";
import { fixture } from "../support/program.js";
import { requireChromium } from "../support/servers.js";

const chromium = requireChromium();
const allNodes = ["n1@127.0.0.1", "n2@127.0.0.1"];

/** Without the style, the label of a caret breaks Tiptap's line, and the key End stops there. */
const html = `<!doctype html><link rel="icon" href="data:,">
<style>.collaboration-carets__label { position: absolute }</style>
<body><script src="/page.js"></script>`;

/** The nodes do not serve the page, because the load balancer would count its connections like clients. */
async function servePage(): Promise<Server> {
  const { outputFiles } = await build({ entryPoints: [fixture("yjs/page.ts")], bundle: true, write: false });

  const server = createServer((request, response) => {
    const [type, body] = request.url === "/page.js" ? ["javascript", outputFiles[0]?.text] : ["html", html];
    response.setHeader("content-type", `text/${type}; charset=utf-8`).end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server;
}

describe.skipIf(chromium.missing)("a Yjs document in editors on two nodes", () => {
  let storeFolder: string;
  let fleet: Fleet;
  let pages: Server;
  let site: Site;

  beforeAll(async () => {
    storeFolder = mkdtempSync(join(tmpdir(), "simurgh-store-"));
    const args = ["--nodes", "2", "--balancer", "embedded"];
    fleet = await startFleet(args, "yjs/app.mjs", undefined, { SIMURGH_STORE_FOLDER: storeFolder });
    pages = await servePage();
    await fleet.up.line("ready ");

    const { port } = pages.address() as AddressInfo; // It listens on TCP.
    site = { chromiumPath: chromium.path, pageUrl: `http://127.0.0.1:${port}/`, balancerPort: fleet.port };
  });
  afterAll(async () => {
    pages?.close().closeAllConnections();
    await fleet?.end();
    rmSync(storeFolder, { recursive: true, force: true });
  });

  type Document = Pick<Visit, "editor" | "topic">;

  const openReader = (document: Document) =>
    EditorTab.open(site, { ...document, name: "Cy", role: "reader" });

  async function openOnBothNodes(document: Document) {
    const ada = await EditorTab.open(site, { ...document, name: "Ada", role: "writer" });
    const bob = await EditorTab.open(site, { ...document, name: "Bob", role: "writer" });

    expect([await ada.node(), await bob.node()].toSorted()).toEqual(allNodes);
    return { ada, bob };
  }

  test.each(["Tiptap", "CodeMirror"] as const)(
    "%s shows carets and selections, undoes own edits only, and lets a reader only read",
    async (editor) => {
      const document = { editor, topic: `doc:${editor}` };
      const { ada, bob } = await openOnBothNodes(document);

      await ada.content.focus();
      await ada.type("Hello");
      await bob.expectLines("Hello[Ada]");
      await ada.press("ArrowLeft", 2);
      await bob.expectLines("Hel[Ada]lo");

      await bob.content.focus();
      await bob.press("End");
      await bob.type(" world");
      await ada.expectLines("Hello world[Bob]");
      await bob.press("Shift+ArrowLeft", 3);
      await ada.expectLines("Hello wo[Bob]rld");
      await ada.expectSelected("rld");

      // An editor groups keys by time, so there is at most one step for each key.
      await bob.press("Control+z", "Hello world".length);
      await bob.expectLines("Hel[Ada]lo");
      await bob.press("End");
      await ada.expectLines("Hello[Bob]");

      // A caret returns after a reconnect, although it has not moved.
      await bob.reconnect();
      const cy = await openReader(document);
      await cy.expectLines("Hel[Ada]lo[Bob]");
      expect(await cy.content.getAttribute("contenteditable")).toBe("false");
      await cy.content.click();
      await cy.type("no");
      await ada.type("-");
      await cy.expectLines("Hel-[Ada]lo[Bob]");
      await cy.expectStatus("synced, saved");

      await ada.tab.page.close();
      await cy.expectLines("Hel-lo[Bob]");
      await bob.expectLines("Hel-lo");

      expect([ada, bob, cy].flatMap(({ problems }) => problems)).toEqual([]);
    },
  );

  test("Tiptap's UniqueID gives ids for a writer, and adds nothing for a reader", async () => {
    const document = { editor: "Tiptap with UniqueID", topic: "doc:ids" } as const;
    const cy = await openReader(document);
    const ada = await EditorTab.open(site, { ...document, name: "Ada", role: "writer" });

    await ada.content.focus();
    await ada.type("Hello");
    await cy.expectLines("Hello[Ada]");
    await cy.expectStatus("synced, saved");

    const idAt = ({ content }: EditorTab) => content.locator("p").getAttribute("data-id");
    expect([await idAt(cy)]).toEqual([expect.stringMatching(/^[\da-f-]{36}$/)]);
    expect(await idAt(ada)).toBe(await idAt(cy));
    expect([ada, cy].flatMap(({ problems }) => problems)).toEqual([]);
  });

  test("Tiptap keeps text and carets through a killed node, an offline period, and the death of all nodes", async () => {
    const document = { editor: "Tiptap", topic: "doc:failures" } as const;
    const { ada, bob } = await openOnBothNodes(document);

    await ada.content.focus();
    await ada.type("A:");
    await ada.press("Enter");
    await ada.type("B:");
    await ada.press("ArrowUp");
    await ada.press("End");
    await bob.expectLines("A:[Ada]", "B:");
    await bob.content.focus();
    await bob.press("Control+End");
    await ada.expectLines("A:", "B:[Bob]");

    // Ada's node dies between two of her keys, while Bob types too.
    const pid = await pidOf(fleet, await ada.node());
    async function typeThroughKill(): Promise<void> {
      await ada.type(" before");
      process.kill(pid, "SIGKILL");
      await ada.type(" after");
    }
    await Promise.all([typeThroughKill(), bob.type(" all the time")]);
    await untilGone([pid]);
    await ada.expectLines("A: before after", "B: all the time[Bob]");
    await bob.expectLines("A: before after[Ada]", "B: all the time");
    for (const tab of [ada, bob]) await tab.expectStatus("synced, saved");

    // Bob's first key is pushed into a dead connection. The last ones wait for a new connection.
    await bob.goOffline();
    await Promise.all([ada.type(" online"), bob.type(" off")]);
    await bob.expectStatus("offline, unsaved");
    await bob.type("line");
    await bob.press("Home");
    await ada.expectStatus("synced, saved");
    await bob.expectLines("A: before after", "B: all the time offline");

    // The node still has Bob's old connection, with his old caret.
    await ada.expectLines("A: before after online", "B: all the time[Bob]");
    await bob.goOnline();
    await bob.expectStatus("synced, saved");
    await ada.expectLines("A: before after online", "[Bob]B: all the time offline");
    await bob.expectLines("A: before after online[Ada]", "B: all the time offline");

    // Undo reaches back through both failures.
    await bob.press("Control+z", " all the time offline".length);
    await bob.press("End");
    await ada.expectLines("A: before after online", "B:[Bob]");

    await ada.tab.page.close();
    await bob.expectLines("A: before after online", "B:");

    // No page is left that could send the document again.
    const pids = await Promise.all(allNodes.map((node) => pidOf(fleet, node)));
    await bob.type(" saved");
    await bob.expectStatus("synced, saved");
    await bob.goOffline();
    for (const each of pids) process.kill(each, "SIGKILL");
    await bob.tab.page.close();
    await untilGone(pids);

    const cy = await openReader(document);
    await cy.expectLines("A: before after online", "B: saved");

    expect([ada, bob, cy].flatMap(({ problems }) => problems)).toEqual([]);
  });
});
