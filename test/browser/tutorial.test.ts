/** Follows the quickstart and the tutorial in one project, with two tabs. Each test goes on where the one before has ended. */
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { startBrowser } from "../support/browser/browser.js";
import { pictureOfTabs } from "../support/browser/tab-pictures.js";
import { ask, freePort } from "../support/http.js";
import { codeBlocks } from "../support/manual/code-blocks.js";
import { followStep, textOfStep } from "../support/manual/tutorial.js";
import { createProject, install, root, runIn } from "../support/package/installed-package.js";
import { createDatabase, startPostgres } from "../support/postgres/postgres.js";
import { startProgram } from "../support/program.js";
import { requireChromium, requireServer } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();
const SIMURGH = "node_modules/simurgh/dist/cli/main.js";

describe.skipIf(chromium.missing)("the quickstart and the tutorial", { timeout: 120_000 }, () => {
  const folder = createProject();

  beforeAll(() => {
    cpSync(join(root, "create-simurgh/template"), folder, { recursive: true });
    for (const file of ["plain.html", "src/web/main.ts"]) rmSync(join(folder, file));

    const { dependencies, devDependencies } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
    const others = Object.keys({ ...dependencies, ...devDependencies }).filter((name) => name !== "simurgh");
    install(folder, [...others, ".bin"]);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  async function run(command: string, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await runIn(folder, command, args);
    expect(code, stdout + stderr).toBe(0);
    return stdout;
  }

  /** Starts a server of the project, and waits until it is ready. It is stopped after the test. */
  async function serve(args: readonly string[], port: number, env: NodeJS.ProcessEnv = {}) {
    const program = startProgram(process.execPath, [...args, "--port", String(port)], env, folder);
    const stop = async () => {
      program.child.kill("SIGTERM");
      await program.ended;
    };
    onTestFinished(stop);

    await until(async () => (await ask(port, "/ready")).status === 200, "the server is ready", 60_000);
    return stop;
  }

  const runDev = (port: number) => serve(["node_modules/.bin/vite", "--host", "127.0.0.1"], port);

  /** Opens a tab, which gives this name when it is asked for one. */
  async function openTab(port: number, name: string, prepare?: (page: Page) => Promise<void>) {
    const browser = await startBrowser(chromium.path);
    onTestFinished(() => browser.close());
    const { page } = await browser.open("about:blank");
    await page.setViewportSize({ width: 480, height: 340 });
    page.on("dialog", (dialog) => dialog.message() === "Your name" && dialog.accept(name));

    await prepare?.(page);
    await page.goto(`http://127.0.0.1:${port}`);
    await page.getByText("Connected").waitFor();
    return page;
  }

  /** Makes the changes of a step, and opens two tabs with `npm run dev`. */
  async function openStep(step: number, prepareAda?: (page: Page) => Promise<void>) {
    if (step > 0) followStep(folder, step);
    await run("node_modules/.bin/tsc");

    const port = await freePort();
    const stop = await runDev(port);
    const ada = await openTab(port, "Ada", prepareAda);
    const bob = await openTab(port, "Bob");
    const picture = (name: string) =>
      pictureOfTabs(name, [
        [ada, "localhost:5173"],
        [bob, "localhost:5173"],
      ]);
    return { ada, bob, port, stop, picture };
  }

  const vote = (page: Page, choice: string) => page.getByRole("button", { name: choice }).click();
  const untilVotes = (page: Page, name: string) => page.getByRole("button", { name }).waitFor();
  const noteOn = (page: Page, text: string) => page.locator("article", { hasText: text });
  const leftOf = (page: Page, text: string) => noteOn(page, text).evaluate(({ style }) => style.left);

  async function addNote(page: Page, text: string, x: number, y: number): Promise<void> {
    page.once("dialog", (dialog) => dialog.accept(text));
    await page.mouse.dblclick(x, y);
    await noteOn(page, text).waitFor();
  }

  /** Resolves with what the page tells the user. */
  async function addRefusedNote(page: Page, text: string): Promise<string> {
    const alerted = page.waitForEvent("dialog", (dialog) => dialog.type() === "alert");
    page.once("dialog", (dialog) => dialog.accept(text));
    const clicked = page.mouse.dblclick(100, 280);

    const alert = await alerted;
    await alert.accept();
    await clicked;
    return alert.message();
  }

  async function dragNote(page: Page, text: string, x: number, y: number): Promise<void> {
    await noteOn(page, text).hover();
    await page.mouse.down();
    await page.mouse.move(x, y, { steps: 5 });
    await page.mouse.up();
  }

  async function showCursors(ada: Page, bob: Page): Promise<void> {
    await ada.mouse.move(50, 290);
    await bob.mouse.move(340, 100);

    await ada.locator('mark[style*="left: 340px"]').waitFor();
    await bob.locator('mark[style*="left: 50px"]').waitFor();
  }

  test("two tabs share the poll", async () => {
    const { ada, bob, picture } = await openStep(0);

    await vote(ada, "pizza");
    await vote(bob, "sushi");
    await vote(bob, "pizza");

    for (const page of [ada, bob]) await untilVotes(page, "pizza 2");
    await untilVotes(ada, "sushi 1");
    await picture("quickstart");
  });

  test("editing a component updates the page, and keeps React's state", async () => {
    function edit(file: string, before: string, after: string): void {
      const path = join(folder, "src/web", file);
      const text = readFileSync(path, "utf8");
      // These run in reverse order, so the file ends up as it was.
      onTestFinished(() => writeFileSync(path, text));
      writeFileSync(path, text.replace(before, after));
    }
    edit("poll.tsx", "import", 'import { useState } from "react";\nimport');
    // A child, which would lose its state if the room's state were missing for a moment.
    const child =
      "function Draft() { const [id] = useState(() => crypto.randomUUID()); return <output id={id} />; }";
    edit("poll.tsx", "export function", `${child}\nexport function`);
    edit("poll.tsx", "<h2>", "<Draft /><h2>");

    const port = await freePort();
    await runDev(port);
    const page = await openTab(port, "Ada");
    const readState = () => page.locator("output").getAttribute("id");
    const state = await readState();
    expect(state).not.toBeNull();

    edit("poll.tsx", "for lunch?", "for dinner?");
    await page.getByRole("heading", { name: "for dinner?" }).waitFor();
    expect(await readState()).toBe(state);

    edit("layout.tsx", "Simurgh", "Canteen");
    await page.getByRole("heading", { name: "Canteen" }).waitFor();

    expect(await readState()).toBe(state);
  });

  test("the votes are still there on three nodes, after a tab's node is killed", async () => {
    await run("npm", "run", "build");
    const port = await freePort();
    await serve([SIMURGH, "up", "dist/server.js", "--nodes", "3"], port);
    const [ada, bob] = [await openTab(port, "Ada"), await openTab(port, "Bob")];
    await vote(ada, "pizza");
    await untilVotes(bob, "pizza 3");

    const nodes: { pid: number; connections: number }[] = JSON.parse(
      await run(process.execPath, SIMURGH, "nodes", "--json", "--port", String(port)),
    );
    const { pid } = nodes.find(({ connections }) => connections > 0) ?? expect.fail("no node has a client");
    process.kill(pid, "SIGKILL");
    for (const page of [ada, bob]) await vote(page, "pizza");

    for (const page of [ada, bob]) await untilVotes(page, "pizza 5");
  });

  test("1: a note appears and moves in the other tab", async () => {
    const { ada, bob, picture } = await openStep(1);

    await addNote(ada, "Order pizza", 120, 130);
    await addNote(bob, "Book a room", 200, 200);
    await dragNote(ada, "Book a room", 330, 220);

    await until(async () => (await leftOf(bob, "Book a room")) === "330px", "Bob sees the move");
    await picture("tutorial-1");

    expect(await addRefusedNote(ada, "a".repeat(101))).toContain("100 characters");
  });

  test("2: a note moves before the server has got the push", async () => {
    let release: (() => void) | undefined;
    const holdMove = (page: Page) =>
      page.routeWebSocket(/\/socket/, (client) => {
        const server = client.connectToServer();
        client.onMessage((message) => {
          if (message.includes('"move"')) release = () => server.send(message);
          else server.send(message);
        });
      });
    const { ada, bob, picture } = await openStep(2, holdMove);

    await dragNote(ada, "Book a room", 130, 230);
    await until(async () => (await leftOf(ada, "Book a room")) === "130px", "Ada sees her move");
    expect(await leftOf(bob, "Book a room")).toBe("330px");
    await picture("tutorial-2");

    (await until(() => release, "the push is held"))();
    await until(async () => (await leftOf(bob, "Book a room")) === "130px", "Bob sees the move");
  });

  test("2: a move made during an outage of ten minutes stays, and is stored afterwards", async () => {
    await run("npm", "run", "build");
    const port = await freePort();
    const start = () => serve([SIMURGH, "up", "dist/server.js", "--nodes", "1"], port);
    const stop = await start();
    const ada = await openTab(port, "Ada", (page) => page.clock.install());
    await noteOn(ada, "Book a room").waitFor();

    await stop();
    await ada.getByText("Connecting…").waitFor();
    await dragNote(ada, "Book a room", 140, 240);
    await until(async () => (await leftOf(ada, "Book a room")) === "140px", "Ada sees her move");
    for (let minute = 0; minute < 10; minute++) await ada.clock.fastForward(60_000);
    expect(await leftOf(ada, "Book a room")).toBe("140px");

    await start();
    await ada.clock.fastForward(60_000); // Skips the pause before the next connection attempt.
    const bob = await openTab(port, "Bob");
    await until(async () => (await leftOf(bob, "Book a room")) === "140px", "Bob sees the move");
    expect(await leftOf(ada, "Book a room")).toBe("140px");
  });

  test("3: each tab shows the other's cursor, until that tab is closed", async () => {
    const { ada, bob, picture } = await openStep(3);

    await showCursors(ada, bob);
    expect(await ada.locator("mark").allTextContents()).toEqual([""]);
    await picture("tutorial-3");

    await bob.close();
    await ada.locator("mark").waitFor({ state: "detached" });
  });

  test("3: on two nodes, cursors survive the kill of one, and vanish with their tab", async () => {
    await run("npm", "run", "build");
    const port = await freePort();
    await serve([SIMURGH, "up", "dist/server.js", "--nodes", "2", "--balancer", "embedded"], port);
    const nodes = async (): Promise<{ pid: number; connections: number }[]> =>
      JSON.parse(await run(process.execPath, SIMURGH, "nodes", "--json", "--port", String(port)));

    const ada = await openTab(port, "Ada");
    let bob = await openTab(port, "Bob");

    // The load balancer also counts idle HTTP connections, which outlive a reload, so both tabs may get the same node.
    // Each tab that stays open there adds a connection, until the other node has fewer.
    const spareTabs: Page[] = [];
    while ((await nodes()).some(({ connections }) => connections === 0)) {
      expect(spareTabs.length, "tabs until each node has one").toBeLessThan(20);
      spareTabs.push(bob);
      bob = await bob.context().newPage();
      await bob.goto(ada.url());
      await bob.getByText("Connected").waitFor();
    }
    for (const tab of spareTabs) await tab.close();
    await until(
      async () => (await nodes()).every(({ connections }) => connections === 1),
      "each node has one tab",
    );
    await showCursors(ada, bob);

    const [killed] = await nodes();
    process.kill(killed?.pid ?? expect.fail("there is no node"), "SIGKILL");
    await ada.mouse.move(60, 280);
    await bob.mouse.move(350, 110);
    await ada.locator('mark[style*="left: 350px"]').waitFor();
    await bob.locator('mark[style*="left: 60px"]').waitFor();
    expect([await ada.locator("mark").count(), await bob.locator("mark").count()]).toEqual([1, 1]);

    await bob.close();
    await ada.locator("mark").waitFor({ state: "detached" });
  });

  test("4: cursors and new notes have the names of the users", async () => {
    const { ada, bob, picture } = await openStep(4);

    await addNote(ada, "Bring cake", 340, 210);
    await showCursors(ada, bob);

    await noteOn(bob, "Bring cake").getByText("Ada").waitFor();
    expect(await ada.locator("mark").allTextContents()).toEqual(["Bob"]);
    await picture("tutorial-4");
  });

  test("5: a deleted note is gone after a restart of the server, unless it was brought back", async () => {
    const { ada, bob, port, stop, picture } = await openStep(5);

    await noteOn(ada, "Order pizza").getByText("Delete").click();
    await noteOn(bob, "Order pizza").getByText("Undo").click();
    await noteOn(ada, "Order pizza").getByText("Delete").waitFor();
    await noteOn(ada, "Book a room").getByText("Delete").click();
    await noteOn(bob, "Book a room").getByText("Undo").waitFor();
    await showCursors(ada, bob);
    await picture("tutorial-5");

    await stop();
    await runDev(port);
    const eve = await openTab(port, "Eve");
    await noteOn(eve, "Bring cake").waitFor();

    await noteOn(eve, "Book a room").waitFor({ state: "detached", timeout: 20_000 });
    expect(await noteOn(eve, "Order pizza").count()).toBe(1);
  });

  test.skipIf(requireServer("pg_ctlcluster").missing)(
    "6: two nodes on PostgreSQL serve one board",
    async () => {
      const server = await startPostgres(["fsync=on", "synchronous_commit=on"]);
      onTestFinished(() => server.end());
      const database = await createDatabase(server, "");
      onTestFinished(() => database.end());

      const script = codeBlocks("docs/tutorial.md", textOfStep(6))[0]?.text ?? "";
      const printed = [...script.matchAll(/(\w+)=(\S+)/g)].map(([, name, value]) => [name, value]);
      const env = {
        ...Object.fromEntries(printed),
        DATABASE_URL: database.url,
        SIMURGH_SECRET: "s".repeat(44),
      };
      const [, command = ""] = /npx simurgh (.+) --port/.exec(script) ?? [];

      await run("npm", "run", "build");
      const [one, other] = [await freePort(), await freePort()];
      for (const port of [one, other]) await serve([SIMURGH, ...command.split(" ")], port, env);
      const [ada, bob] = [await openTab(one, "Ada"), await openTab(other, "Bob")];

      await addNote(ada, "We are live!", 200, 190);
      await noteOn(bob, "We are live!").waitFor();
      await showCursors(ada, bob);
      await pictureOfTabs("tutorial-6", [
        [ada, "localhost:4001"],
        [bob, "localhost:4002"],
      ]);
    },
  );
});
