/** The page of `docs/recipes/board.md` as it is printed, in Chromium. */

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { build } from "esbuild";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { startBrowser } from "../support/browser/browser.js";
import { pictureOfTabs } from "../support/browser/tab-pictures.js";
import {
  apiKey,
  boardPage,
  eventually,
  type Lane,
  startBoardDatabase,
} from "../support/manual/board-recipe.js";
import { codeBlocks } from "../support/manual/code-blocks.js";
import { filesOf, RecipeCluster } from "../support/manual/recipe-cluster.js";
import { UserProject } from "../support/package/user-project.js";
import { Relay } from "../support/relay.js";
import { requireChromium, requireServer } from "../support/servers.js";

const chromium = requireChromium();
const postgres = requireServer("pg_ctlcluster");

/** Counts the renders of the cards. */
const withCounter = (script: string) =>
  script.replace(/var CardView = .*\{\n/, "$& window.renders = (window.renders ?? 0) + 1;");

async function bundlePage(): Promise<string> {
  const { folder } = new UserProject(filesOf(boardPage), ["react", "react-dom"]);
  const { outputFiles } = await build({
    absWorkingDir: folder,
    entryPoints: ["page.tsx"],
    bundle: true,
    jsx: "automatic",
    write: false,
  });
  return withCounter(outputFiles[0]?.text ?? "");
}

async function servePage(script: string): Promise<string> {
  const html = codeBlocks(boardPage).find(({ language }) => language === "html")?.text;
  const server = createServer(({ url }, response) => {
    const [type, body] = url === "/page.tsx" ? ["javascript", script] : ["html", html];
    response.setHeader("content-type", `text/${type}; charset=utf-8`).end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());

  const { port } = server.address() as AddressInfo; // It listens on TCP.
  return `http://127.0.0.1:${port}/`;
}

/** A user with a browser profile and a network of their own. */
async function openUser(script: string, cluster: RecipeCluster) {
  const network = await Relay.start(new URL(cluster.url).host);
  const browser = await startBrowser(chromium.path, { viewport: { width: 480, height: 340 } });
  onTestFinished(() => browser.close());
  const { page, problems } = await browser.open(
    await servePage(script.replace("localhost:4000", network.address)),
  );

  const lane = (name: Lane) => page.locator(`section:has(h2:text-is("${name}"))`);
  const card = (id: number) => page.getByText(`Card ${id}`, { exact: true });
  await card(1).waitFor();

  return {
    page,
    problems,
    network,
    /** Drops a card on another one, or on a lane. */
    drag: (id: number, target: number | Lane) =>
      card(id).dragTo(typeof target === "number" ? card(target) : lane(target).locator("h2")),
    press: (name: "Undo" | "Redo") => page.getByRole("button", { name }).click(),
    shows: (name: Lane, ids: number[]) =>
      eventually(() => lane(name).locator("p").allTextContents()).toEqual(ids.map((id) => `Card ${id}`)),
    waitsFor: (count: number) => page.getByText(`Unsaved changes: ${count}`).waitFor(),
    notice: () => page.locator("output").textContent(),
    renders: () => page.evaluate<number>("window.renders"),
  };
}

async function openUsers() {
  vi.spyOn(console, "error").mockImplementation(() => {}); // The program prints each connection that it loses.
  onTestFinished(() => {
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
  });

  const database = await startBoardDatabase();
  vi.stubEnv("DATABASE_URL", database.url);
  vi.stubEnv("API_KEY", apiKey);

  const cluster = await RecipeCluster.start("board");
  const script = await bundlePage();
  return { ...database, ada: await openUser(script, cluster), bob: await openUser(script, cluster) };
}

describe.skipIf(chromium.missing || postgres.missing)("the page of the board recipe", () => {
  it("renders one card for a move, and undoes and redoes it unless someone else has moved the card", async () => {
    const { ada, bob, laneOf } = await openUsers();

    await ada.drag(1, "doing");
    await bob.shows("doing", [1]);
    await ada.waitsFor(0);
    expect([await ada.renders(), await bob.renders()]).toEqual([2_001, 2_001]);

    await ada.drag(2, 1);
    await ada.drag(3, 1);
    await bob.shows("doing", [2, 3, 1]);
    await bob.drag(5, "done");
    await ada.shows("done", [5]);
    await pictureOfTabs("board", [
      [ada.page, "localhost:5173"],
      [bob.page, "localhost:5173"],
    ]);

    // Bob's move of another card stays.
    await ada.press("Undo");
    await ada.press("Undo");
    await bob.shows("doing", [1]);
    await ada.press("Redo");
    await ada.press("Redo");
    await bob.shows("doing", [2, 3, 1]);
    await bob.shows("done", [5]);

    // Even a move within the lane is a conflict. The refused step is dropped, and the one before it still works.
    await bob.drag(3, "doing");
    await ada.shows("doing", [2, 1, 3]);
    await ada.press("Undo");
    await eventually(ada.notice).toContain("someone else has moved it");
    await ada.press("Undo");
    await bob.shows("doing", [1, 3]);

    // A new move ends the redos.
    await ada.drag(4, "done");
    await ada.press("Redo");
    await ada.waitsFor(0);
    await ada.shows("doing", [1, 3]);

    await eventually(() => Promise.all([2, 3, 4].map(laneOf))).toEqual(["todo", "doing", "done"]);
    expect([...ada.problems, ...bob.problems]).toEqual([]);
  });

  it("undoes and redoes offline, keeps that through a reload, and reports a conflict afterwards", async () => {
    const { ada, bob, laneOf } = await openUsers();
    await ada.drag(1, "doing");
    await bob.shows("doing", [1]);
    await ada.waitsFor(0);

    ada.network.silence();
    await bob.drag(1, "done");
    await bob.waitsFor(0);

    await ada.press("Undo");
    await ada.shows("doing", []);
    await ada.drag(2, "doing");
    await ada.drag(3, "doing");
    await ada.press("Undo");
    await ada.press("Undo");
    await ada.press("Redo");
    await ada.shows("doing", [2]);
    await ada.waitsFor(6);

    await ada.page.reload();
    await ada.shows("doing", [2]);
    await ada.waitsFor(6);

    ada.network.heal();
    await ada.waitsFor(0);
    await eventually(ada.notice).toContain("someone else has moved it");
    for (const user of [ada, bob]) {
      await user.shows("doing", [2]);
      await user.shows("done", [1]);
    }
    await eventually(() => Promise.all([1, 2, 3].map(laneOf))).toEqual(["done", "doing", "todo"]);
  });
});
