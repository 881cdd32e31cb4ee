import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client-node.js";
import { freePort } from "../../support/http.js";
import { codeBlocks } from "../../support/manual/code-blocks.js";
import { root } from "../../support/package/installed-package.js";
import { createDatabase, startPostgres } from "../../support/postgres/postgres.js";
import { main, startProgram } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const blocks = codeBlocks("docs/guides/move-rooms.md");
const HOLD_MS = 20_000;

/** Runs the commands of the guide one by one, with free ports, and a shorter timer. */
async function followGuide() {
  // Inside the repository, so that the server finds its packages.
  mkdirSync(join(root, ".simurgh"), { recursive: true });
  const folder = mkdtempSync(join(root, ".simurgh", "guide-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "server.mjs"), blocks[0]?.text.replace("600_000", String(HOLD_MS)) ?? "");

  const server = await startPostgres(["fsync=on", "synchronous_commit=on"]);
  onTestFinished(() => server.end());
  const database = await createDatabase(server, "");
  onTestFinished(() => database.end());
  const env = {
    DATABASE_URL: database.url,
    SIMURGH_SECRET: "the secret of both instances",
    SIMURGH_STORE_FOLDER: "",
  };

  const ports = new Map<string, number>();
  for (const port of ["4000", "4001", "4002"]) ports.set(port, await freePort());
  const commands = blocks.flatMap(({ language, text }) => (language === "sh" ? text.trim().split("\n") : []));

  function startNext() {
    const command = (commands.shift() ?? expect.fail("the guide has no further command"))
      .replace(/\b\d{4}\b/g, (port) => String(ports.get(port)))
      .replace("npx simurgh", `"${process.execPath}" "${main}"`);
    const program = startProgram("sh", ["-c", `exec ${command}`], env, folder);

    onTestFinished(async () => {
      program.child.kill("SIGTERM");
      await program.ended;
    });
    return program;
  }

  async function runNext() {
    const program = startNext();
    expect((await program.ended).code, program.stderr).toBe(0);
    return program.stdout + program.stderr;
  }

  async function joinAt(port: string) {
    const client = connect(`ws://127.0.0.1:${ports.get(port)}/socket`);
    onTestFinished(() => client.disconnect());

    const ticket = client.channel("ticket:1");
    await ticket.join();
    return { ticket, client };
  }

  return { folder, commands, startNext, runNext, joinAt };
}

it.skipIf(requireServer("pg_ctlcluster").missing)(
  "moves a room and its running timer from files to two instances on PostgreSQL, as the guide says",
  async () => {
    const { folder, commands, startNext, runNext, joinAt } = await followGuide();

    const up = startNext();
    await up.line("ready ");
    const before = await joinAt("4000");
    const heldAtMs = Date.now();
    await before.ticket.push("hold", {});
    before.client.disconnect();
    expect(await runNext()).toContain("ticket:1");
    expect(await runNext()).toMatch(/release +- +waiting/);

    up.child.kill("SIGINT");
    await up.ended;
    expect(await runNext()).toBe("exported: 1\n");
    expect(await runNext()).toBe("imported: 1, skipped: 0, failed: 0\n");
    expect(readFileSync(join(folder, "rooms.jsonl"), "utf8")).toContain('"isHeld":true');
    await runNext();

    const instances = [startNext(), startNext()];
    expect(commands).toEqual([]);
    for (const instance of instances)
      await until(() => instance.stdout.includes(" listens at "), "the instance listens", 60_000);
    const [one, other] = [(await joinAt("4001")).ticket, (await joinAt("4002")).ticket];
    expect([one.state, other.state]).toMatchObject([{ holds: 1 }, { holds: 1 }]);

    await until(() => !Object(one.state).isHeld, "the timer fires", 2 * HOLD_MS);
    expect(Date.now()).toBeGreaterThanOrEqual(heldAtMs + HOLD_MS);

    await one.push("hold", {});
    await until(() => Object(other.state).holds === 2, "the other instance has the change");
  },
  120_000,
);
