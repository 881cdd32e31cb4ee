import { randomUUID } from "node:crypto";
import pg from "pg";
import { describe, expect, onTestFinished, test } from "vitest";
import { accessibilityViolations } from "../support/browser/accessibility.js";
import { pictureOfTabs } from "../support/browser/tab-pictures.js";
import { startPgBouncer } from "../support/postgres/pgbouncer.js";
import { startPostgres, urlOf } from "../support/postgres/postgres.js";
import { requireChromium, requireServer } from "../support/servers.js";
import { type Cluster, newFolder, startCluster, startTeamChat } from "../support/team-chat/team-chat.js";
import { TeamTab } from "../support/team-chat/team-tab.js";
import { connectAs, createChat, password, postSignIn } from "../support/team-chat/team-user.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();
const postgres = requireServer("pg_ctlcluster");
const pgbouncer = requireServer("pgbouncer");

const soon = { timeout: 15_000 };

async function expectAccessible({ page }: TeamTab): Promise<void> {
  expect(await accessibilityViolations(page)).toEqual([]);
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(page.viewportSize()?.width);
}

/** Stores messages from Grace without broadcasting them. */
async function appendMessages({ query }: Cluster, chatId: string, count: number): Promise<void> {
  await query(
    `with chat as (update chats set version = version + $2 where id = $1 returning version - $2 as last)
     insert into chat_messages (chat_id, id, seq, version, author, body)
     select $1, gen_random_uuid(), last + n, last + n, 'grace', 'Message ' || n from chat, generate_series(1, $2) as n`,
    [chatId, count],
  );
}

/** How many rows of `chat_messages` the example has read so far. A connection reports them when it closes. */
async function countRowsRead({ query }: Cluster): Promise<number> {
  const close = "select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'team-chat'";
  await until(async () => (await query(close)).length === 0, "the example's connections have closed");

  const [row] = await query<{ count: number }>(
    `select (seq_tup_read + (select sum(idx_tup_read) from pg_stat_user_indexes where relid = tables.relid))::int as count
     from pg_stat_user_tables as tables where relid = 'public.chat_messages'::regclass`,
  );
  return Number(row?.count);
}

describe.skipIf(chromium.missing)("the team chat on PGlite", () => {
  test("delivers messages, and keeps them through a restart", async () => {
    const folder = newFolder();
    const first = await startTeamChat({ DATABASE_URL: "" }, folder);
    const ada = await TeamTab.signIn(chromium.path, first.port, "ada");
    const grace = await TeamTab.signIn(chromium.path, first.port, "grace");
    const longest = "語".repeat(2_000);

    await ada.createChat("Launch", ["grace"]);
    await ada.say("Hello\tthere");
    await expect.poll(() => grace.unread(), soon).toEqual({ Launch: "1" });
    await grace.open("Launch");
    await grace.say(longest);
    await ada.message(longest).waitFor();

    // A tab in the background receives messages, but doesn't read them.
    await grace.setHidden(true);
    for (const body of ["One", "Two"]) {
      await ada.say(body);
      await grace.message(body).waitFor();
    }
    await expect.poll(() => grace.unread(), soon).toEqual({ Launch: "2" });
    await grace.setHidden(false);
    await expect.poll(() => grace.unread(), soon).toEqual({ Launch: "0" });

    await ada.click("Remove grace");
    await expect.poll(() => grace.unread(), soon).toEqual({});

    const { inbox } = await connectAs(first.port, "ada");
    const emoji = { chatId: randomUUID(), id: randomUUID(), body: "😀".repeat(2_000) };
    await expect(inbox.push("send", emoji)).rejects.toThrow("invalid payload");

    // A second process would corrupt the database, and a killed one must not keep it locked.
    await expect(startTeamChat({ DATABASE_URL: "" }, folder)).rejects.toThrow("uses .simurgh/pglite");
    const [node] = await first.nodes();
    process.kill(Number(node?.pid), "SIGKILL");
    const isBack = async () => (await first.nodes()).some(({ ready, pid }) => ready && pid !== node?.pid);
    await until(isBack, "the killed node is back", 60_000);

    await first.end();
    await ada.submit("Message", "While it's down");
    const second = await startTeamChat({ DATABASE_URL: "" }, folder);
    ada.relay.target = `127.0.0.1:${second.port}`;
    await ada.message("While it's down").getByText("Sent ").waitFor();

    const adaAgain = await TeamTab.signIn(chromium.path, second.port, "ada");
    await adaAgain.open("Launch");
    expect(await adaAgain.messages()).toEqual([
      "ada: Hello\tthere",
      `grace: ${longest}`,
      "ada: One",
      "ada: Two",
      "ada: While it's down",
    ]);
  }, 120_000);
});

describe.skipIf(chromium.missing || postgres.missing)("the team chat on PostgreSQL", () => {
  test("shows who is typing and online, and sends nothing to a removed member on another node", async () => {
    const { fleet, query } = await startCluster();
    const signIn = (user: string) => TeamTab.signIn(chromium.path, fleet.port, user);
    const [ada, grace, linus] = [await signIn("ada"), await signIn("grace"), await signIn("linus")];
    expect(grace.node).not.toBe(ada.node);

    await ada.createChat("Lunch", ["grace", "linus"]);
    await ada.createChat("Launch", ["grace", "linus"]);
    await linus.open("Lunch");
    for (const body of ["Soup?", "Salad?"]) await linus.say(body);
    for (const tab of [grace, linus]) await tab.open("Launch");
    await ada.say("Can we ship on Thursday?");
    await linus.say("The migration is ready.");
    await grace.say("The release notes need a week.");
    await grace.edit("The release notes need a week.", "The release notes need one more day.");
    await ada.say("Friday it is.");

    await ada.member("linus").getByText("online").waitFor();
    await query("update users set seen_at = '2020-06-15' where name = 'linus'");
    await ada.page.reload();
    await ada.open("Launch");
    await linus.page.close();
    await ada
      .member("linus")
      .getByText(/^last seen \d+:\d\d/)
      .waitFor();

    await ada.page.setViewportSize({ width: 870, height: 620 });
    await grace.page.setViewportSize({ width: 360, height: 620 });
    await grace.page.getByLabel("Message", { exact: true }).fill("Great, I'll tell");
    await ada.page.getByText("grace is typing…").waitFor();
    await pictureOfTabs("team-chat", [
      [ada.page, "localhost:4000"],
      [grace.page, "localhost:4000"],
    ]);
    await ada.page.getByText("is typing…").waitFor({ state: "detached" });

    // An offline tab wouldn't hear that the typing has ended.
    await grace.page.getByLabel("Message", { exact: true }).fill("Great, I'll tell them");
    await ada.page.getByText("grace is typing…").waitFor();
    await ada.goOffline();
    await ada.page.getByText("is typing…").waitFor({ state: "detached" });
    ada.goOnline();
    await ada.untilConnected();

    for (const tab of [ada, grace]) await expectAccessible(tab);

    // This client stays in the typing topic unless the server ends that.
    const [launch] = await query<{ id: string }>("select id from chats where title = 'Launch'");
    const typing = (await connectAs(fleet.port, "grace")).client.channel(`typing:${launch?.id}`);
    await typing.join();

    await ada.click("Remove grace");
    await ada.member("grace").waitFor({ state: "detached" });
    await ada.say("A secret");
    await expect.poll(() => typing.error?.reason, soon).toBe("unauthorized");

    // An inbox is in order, so the secret would have come before this message.
    await ada.open("Lunch");
    await ada.say("Pizza?");
    await expect.poll(() => grace.unread(), soon).toEqual({ Lunch: "3", "Former chat": "0" });
    await expect.poll(() => grace.frames.join(), soon).toContain("Pizza?");
    expect(grace.frames.join()).not.toContain("A secret");

    // Only her draft is left.
    expect(await grace.messages()).toEqual(["unsent: Great, I'll tell them"]);
    await expectAccessible(grace);
  }, 120_000);

  test("refuses what a user may not do", async () => {
    const { fleet, query } = await startCluster();
    const ada = await connectAs(fleet.port, "ada");
    const grace = await connectAs(fleet.port, "grace");
    const linus = await connectAs(fleet.port, "linus");
    const [chatId, id] = [randomUUID(), randomUUID()];

    await ada.inbox.push("create_chat", { chatId, title: "Launch" });
    await ada.inbox.push("add_member", { chatId, name: "grace" });
    await ada.inbox.push("send", { chatId, id, body: "Hello" });
    await linus.inbox.push("create_chat", { chatId, title: "The same id" });

    const refusals = [
      [linus, "read_before", { seq: 9 }, "aren't in this chat"],
      [linus, "read_changes", { version: 0 }, "aren't in this chat"],
      [linus, "send", { id, body: "Hi" }, "aren't in this chat"],
      [grace, "edit", { id, body: null }, "isn't yours"],
      [grace, "add_member", { name: "linus" }, "Only the owner"],
      [grace, "remove_member", { name: "grace" }, "Only the owner"],
      [ada, "remove_member", { name: "ada" }, "can't be removed"],
      [ada, "add_member", { name: "nobody" }, "Nobody has signed in"],
      [ada, "send", { id: randomUUID(), body: "a\0b" }, "invalid payload"],
    ] as const;
    for (const [{ inbox }, event, payload, reason] of refusals)
      await expect(inbox.push(event, { chatId, ...payload })).rejects.toThrow(reason);

    for (const topic of ["inbox:ada", `typing:${chatId}`, "typing:nonsense"])
      await expect(linus.client.channel(topic).join()).rejects.toThrow("unauthorized");
    expect((await postSignIn(fleet.port, "ada", "another password")).status).toBe(401);

    // Saving the same text isn't an edit.
    await ada.inbox.push("edit", { chatId, id, body: "Hello" });
    expect(await query("select from chat_messages where version > seq")).toEqual([]);

    // A late edit doesn't bring a deleted message back, and neither does a late retry.
    await ada.inbox.push("edit", { chatId, id, body: null });
    await expect(ada.inbox.push("edit", { chatId, id, body: "Hi" })).rejects.toThrow("was deleted");
    await ada.inbox.push("send", { chatId, id, body: "Hello" });
    expect(await query("select body from chat_messages")).toEqual([{ body: null }]);
  }, 120_000);

  test("opens a chat of 100,000 messages with as few rows and bytes as one of 100", async () => {
    const cluster = await startCluster();
    await postSignIn(cluster.fleet.port, "grace", password);
    const ada = await TeamTab.signIn(chromium.path, cluster.fleet.port, "ada");

    /** Loads the page, opens the only chat, and scrolls back by a page. */
    async function measure(count: number): Promise<{ rows: number; bytes: number }> {
      const chatId = randomUUID();
      await cluster.query("delete from members");
      await cluster.query("insert into chats values ($1, 'Archive', 'grace')", [chatId]);
      await cluster.query("insert into members values ($1, 'ada')", [chatId]);
      await appendMessages(cluster, chatId, count);
      await cluster.query("analyze");
      const rowsBefore = await countRowsRead(cluster);
      ada.frames.length = 0;

      await ada.page.goto(new URL("/", ada.page.url()).href);
      await expect.poll(() => ada.unread(), soon).toEqual({ Archive: "99+" });
      await ada.open("Archive");
      await expect.poll(() => ada.unread(), soon).toEqual({ Archive: "0" });
      await ada.click("Show older messages");

      const latest = Array.from({ length: 100 }, (_, index) => `grace: Message ${count - 99 + index}`);
      await expect.poll(() => ada.messages(), soon).toEqual(latest);
      return { rows: (await countRowsRead(cluster)) - rowsBefore, bytes: ada.frames.join().length };
    }

    const small = await measure(100);
    const large = await measure(100_000);

    expect(large.rows).toBeGreaterThanOrEqual(100);
    expect(large.rows).toBeLessThan(2 * small.rows);
    expect(large.bytes).toBeLessThan(1.2 * small.bytes);
  }, 120_000);

  test("skips to the latest page after missing thousands of messages", async () => {
    const cluster = await startCluster();
    await postSignIn(cluster.fleet.port, "grace", password);
    const ada = await TeamTab.signIn(chromium.path, cluster.fleet.port, "ada");
    await ada.createChat("Launch", ["grace"]);
    await ada.say("Hello");

    const [launch] = await cluster.query<{ id: string }>("select id from chats");
    await appendMessages(cluster, String(launch?.id), 5_000);
    await ada.say("I'm back");

    const latest = Array.from({ length: 49 }, (_, index) => `grace: Message ${4_952 + index}`);
    await expect.poll(() => ada.messages(), soon).toEqual([...latest, "ada: I'm back"]);

    // Older messages don't move the one that she is reading, and her own brings her back to the end.
    await ada.page.getByRole("log").evaluate((list) => list.scrollTo({ top: 0 }));
    await ada.click("Show older messages");
    await ada.message("Message 4902").waitFor();
    expect(await ada.isInView("Message 4952")).toBe(true);

    await ada.say("Down here");
    expect(await ada.isInView("Down here")).toBe(true);
  }, 120_000);

  test("forgets an unconfirmed message that turns out to be stored", async () => {
    const cluster = await startCluster();
    await postSignIn(cluster.fleet.port, "grace", password);
    const ada = await TeamTab.signIn(chromium.path, cluster.fleet.port, "ada");
    await ada.createChat("Launch", ["grace"]);
    const [launch] = await cluster.query<{ id: string }>("select id from chats");

    const lock = await cluster.connect();
    await lock.query("begin; select from chats for update");
    await ada.submit("Message", "Ghost");
    const waiting = "select from pg_stat_activity where wait_event_type = 'Lock'";
    await until(async () => (await cluster.query(waiting)).length > 0, "the send waits for the lock");
    await ada.goOffline();
    await lock.query("commit");

    const unconfirmed = ada.page.getByRole("navigation").getByText("unconfirmed");
    await unconfirmed.waitFor();
    await ada.click("Close");
    ada.goOnline();
    await unconfirmed.waitFor({ state: "detached" });
    await ada.open("Launch");
    await ada.message("Ghost").getByText("Sent ").waitFor();

    await appendMessages(cluster, String(launch?.id), 60);
    await ada.say("Last");
    await ada.click("Close");
    await ada.open("Launch");
    expect((await ada.messages()).at(-1)).toBe("ada: Last");
  }, 120_000);

  test("creates its tables under a role named simurgh", async () => {
    const server = await startPostgres();
    onTestFinished(() => server.end());

    const admin = new pg.Client(urlOf(server.folder, "postgres"));
    await admin.connect();
    onTestFinished(() => admin.end());
    await admin.query("create role simurgh login superuser");

    const { port } = await startTeamChat({ DATABASE_URL: urlOf(server.folder, "postgres", "simurgh") });

    expect((await postSignIn(port, "ada", password)).status).toBe(200);
    expect((await admin.query("select name from public.users")).rows).toEqual([{ name: "ada" }]);
  }, 120_000);
});

describe.skipIf(postgres.missing || pgbouncer.missing)("the team chat behind PgBouncer", () => {
  test("works in transaction mode, and sets its timeout only for its own transactions", async () => {
    const server = await startPostgres();
    onTestFinished(() => server.end());
    const bouncer = await startPgBouncer(pgbouncer, server, "transaction", ["default_pool_size = 5"]);
    onTestFinished(bouncer.end);

    const url = `postgresql://postgres@127.0.0.1:${bouncer.port}/postgres`;
    const { port } = await startTeamChat({ DATABASE_URL: url });
    const pool = new pg.Pool({ connectionString: url });
    onTestFinished(() => pool.end());

    const timeout = "current_setting('idle_in_transaction_session_timeout')";
    await pool.query(`alter table chat_messages add column timeout text default ${timeout}`);

    const [ada, grace] = [await connectAs(port, "ada"), await connectAs(port, "grace")];
    const received: unknown[] = [];
    grace.inbox.on("message", (message) => received.push(message));
    await createChat(ada, "Launch", ["grace"], ["Hello"]);

    await expect.poll(() => received, soon).toMatchObject([{ author: "ada", body: "Hello" }]);
    expect((await pool.query("select timeout from chat_messages")).rows).toEqual([{ timeout: "10s" }]);

    // Five open transactions hold all of PgBouncer's sessions.
    const clients = await Promise.all(Array.from({ length: 5 }, () => pool.connect()));
    for (const client of clients) await client.query("begin");
    for (const client of clients) {
      const { rows } = await client.query(`select ${timeout} as timeout`).finally(() => client.release(true));
      expect(rows).toEqual([{ timeout: "0" }]);
    }
  }, 120_000);
});
