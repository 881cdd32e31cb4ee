/** Every way in which the team chat could lose what a user has typed, or send it twice. */
import { join } from "node:path";
import pg from "pg";
import { describe, expect, onTestFinished, test } from "vitest";
import { developmentSecret } from "../../examples/team-chat/src/setup/development-secret.js";
import { phoenixToken } from "../../src/index.js";
import { requireChromium, requireServer } from "../support/servers.js";
import { useTeamChat } from "../support/team-chat/team-chat.js";
import { TeamTab } from "../support/team-chat/team-tab.js";
import {
  connectAs,
  createChat,
  listChats,
  newName,
  password,
  postSignIn,
  storedLines,
} from "../support/team-chat/team-user.js";

const chromium = requireChromium();
const postgres = requireServer("pg_ctlcluster");

const soon = { timeout: 15_000 };
const bodies = ["One", "Two", "Three"];

const fullStorage = `{
  for (let size = 2 ** 23; size >= 1; size /= 2) {
    try { localStorage.setItem(size, "x".repeat(size)); } catch {}
  }
}`;
const blockedStorage = `
  for (const name of ["localStorage", "sessionStorage"])
    Object.defineProperty(window, name, { get() { throw new DOMException("denied", "SecurityError"); } });`;

describe.skipIf(chromium.missing || postgres.missing)("the team chat's drafts and unsent messages", () => {
  const server = useTeamChat();

  /** Ada has the chat "Launch" open. Grace owns it, and "Lunch". */
  async function openChat(initScript = "") {
    const tab = await TeamTab.signIn(chromium.path, server.port, newName("ada"), { initScript });
    const grace = await connectAs(server.port, newName("grace"));
    const chatId = await createChat(grace, "Launch", [tab.user]);
    await createChat(grace, "Lunch", [tab.user]);
    await tab.open("Launch");

    const lines = bodies.map((body) => `${tab.user}: ${body}`);
    return { tab, ada: tab.user, grace, chatId, lines };
  }

  async function connectToDatabase(): Promise<pg.Client> {
    const client = new pg.Client(server.env.DATABASE_URL);
    await client.connect();
    onTestFinished(() => client.end());
    return client;
  }

  async function write(tab: TeamTab): Promise<void> {
    for (const body of bodies) await tab.submit("Message", body);
    await tab.composer.fill("A draft");
  }

  async function writeOffline(tab: TeamTab): Promise<void> {
    await tab.goOffline();
    await write(tab);
  }

  /** Leaves the page before it can reconnect, and returns to the same address. */
  async function reload(tab: TeamTab): Promise<void> {
    const url = tab.page.url();
    await tab.page.goto("about:blank");
    tab.goOnline();
    await tab.page.goto(url);
  }

  async function replaceSession(tab: TeamTab, changes: object): Promise<void> {
    await tab.page.evaluate((changes) => {
      const session = JSON.parse(String(sessionStorage.getItem("session")));
      sessionStorage.setItem("session", JSON.stringify({ ...session, ...changes }));
    }, changes);
  }

  async function expectKept(tab: TeamTab, lines: string[]): Promise<void> {
    await expect.poll(() => tab.messages(), soon).toEqual(lines);
    expect(await tab.composer.inputValue()).toBe("A draft");
  }

  /** Each gets an offline tab with its text, and returns a tab that is online and has the chat open. */
  const interruptions: Record<string, (tab: TeamTab) => Promise<TeamTab>> = {
    async "a reload"(tab) {
      await reload(tab);
      return tab;
    },

    async "a closed tab"(tab) {
      await tab.page.close();
      tab.goOnline();
      const next = await tab.newTab();
      await next.open("Launch");
      return next;
    },

    async "a change of chat"(tab) {
      await tab.page.getByRole("navigation").getByText("Lunch").click();
      await tab.page.getByRole("heading", { name: "Lunch" }).waitFor();
      expect([await tab.messages(), await tab.composer.inputValue()]).toEqual([[], ""]);

      tab.goOnline();
      await tab.open("Launch");
      return tab;
    },

    async "an expired token"(tab) {
      const secret = String(await developmentSecret(join(server.folder, ".simurgh"), server.env));
      const token = phoenixToken({ secret, salt: "team chat" }).sign(tab.user, { signedAtSeconds: 1 });
      await replaceSession(tab, { token, expiresAtMs: 1_000 });
      await reload(tab);

      await tab.page.getByRole("alert").getByText("expired").waitFor();
      await tab.signInAs(tab.user);
      return tab;
    },

    async "a token from another secret"(tab) {
      const token = phoenixToken({ secret: "x".repeat(64), salt: "team chat" }).sign(tab.user);
      await replaceSession(tab, { token });
      await reload(tab);

      await tab.page.getByRole("alert").getByText("no longer accepts").waitFor();
      await tab.signInAs(tab.user);
      return tab;
    },

    async "a sign-out"(tab) {
      await tab.click("Sign out");
      tab.goOnline();
      await tab.signInAs(tab.user);
      await tab.open("Launch");
      return tab;
    },

    async "damaged entries in the storage"(tab) {
      await tab.page.evaluate(() => {
        const { accountId } = JSON.parse(String(sessionStorage.getItem("session")));
        localStorage.setItem(`team-chat/${accountId}/unsent/a`, "{");
        localStorage.setItem(`team-chat/${accountId}/unsent/b`, '{"body":5}');
      });
      await reload(tab);
      return tab;
    },
  };

  test.each(Object.entries(interruptions))("outlast %s", async (_name, interrupt) => {
    const { tab, grace, chatId, lines } = await openChat();
    await writeOffline(tab);

    await expectKept(await interrupt(tab), lines);
    expect(await storedLines(grace, chatId)).toEqual(lines);
  });

  test("outlast a restart of the server, which signs nobody out", async () => {
    const { tab, lines } = await openChat();

    await server.stop();
    await tab.page.getByText("Connecting…").waitFor();
    await write(tab);
    await server.start();
    tab.relay.target = `127.0.0.1:${server.port}`;

    await expectKept(tab, lines);
  });

  test("are stored once if a reply is lost before a reload", async () => {
    const { tab, grace, chatId, lines } = await openChat();
    tab.relay.dropAnswers();
    await write(tab);
    await expect.poll(() => storedLines(grace, chatId), soon).toContain(lines[0]);

    await reload(tab);
    await expectKept(tab, lines);
    expect(await storedLines(grace, chatId)).toEqual(lines);
  });

  test("are sent once and in order by two tabs of one user", async () => {
    const { tab, grace, chatId, lines } = await openChat();
    const other = await tab.newTab();
    await other.open("Launch");
    await tab.goOffline();

    for (const [index, body] of bodies.entries()) {
      await (index === 1 ? other : tab).submit("Message", body);
      for (const one of [tab, other]) await one.message(body).waitFor();
    }
    await other.submit("Message", "Never mind");
    await tab.click("Discard", tab.message("Never mind"));
    await other.message("Never mind").waitFor({ state: "detached" });
    await tab.composer.fill("A draft");
    tab.goOnline();

    for (const one of [tab, other]) await expectKept(one, lines);
    expect(await storedLines(grace, chatId)).toEqual(lines);
  });

  test("are neither shown nor sent for another user of the browser", async () => {
    const { tab, ada, grace, chatId, lines } = await openChat();
    const otherTab = await tab.newTab(grace.name);
    await writeOffline(tab);
    await tab.click("Sign out");
    tab.goOnline();
    await tab.signInAs(grace.name);

    for (const one of [tab, otherTab]) {
      await one.open("Launch");
      expect(await one.composer.inputValue()).toBe("");
    }
    await tab.say("Mine");
    for (const one of [tab, otherTab])
      await expect.poll(() => one.messages(), soon).toEqual([`${grace.name}: Mine`]);

    await (await tab.newTab(ada)).open("Launch");
    await expect.poll(() => storedLines(grace, chatId), soon).toEqual([`${grace.name}: Mine`, ...lines]);
  });

  test("can be read and discarded after a removal from the chat", async () => {
    const { tab, ada, grace, chatId } = await openChat();
    await writeOffline(tab);
    await grace.inbox.push("remove_member", { chatId, name: ada });
    tab.goOnline();

    await tab.message("Three").getByText("aren't in this chat").waitFor();
    await expect
      .poll(() => tab.messages(), soon)
      .toEqual([...bodies, "A draft"].map((body) => `unsent: ${body}`));
    expect(Object.keys(await tab.unread())).toEqual(["Lunch", "Former chat"]);

    for (const body of [...bodies, "A draft"]) await tab.message(body).getByText("Discard").press("Enter");
    await expect.poll(() => tab.unread(), soon).toEqual({ Lunch: "0" });
    expect(await tab.page.evaluate("localStorage.length")).toBe(0);
  });

  test("don't wait for a message that the server has refused", async () => {
    const { tab, lines } = await openChat();
    await tab.submit("Message", "A \u0007 bell");
    await write(tab);

    await expectKept(tab, [...lines, "unsent: A \u0007 bell"]);
    await tab.page.getByRole("alert").getByText("control character").waitFor();
  });

  test("stay refused after a reload, until Retry", async () => {
    const { tab, ada, grace, chatId } = await openChat();
    await tab.goOffline();
    await tab.submit("Message", "Refused");
    await grace.inbox.push("remove_member", { chatId, name: ada });
    tab.goOnline();
    await tab.message("Refused").getByText("Retry").waitFor();
    await grace.inbox.push("add_member", { chatId, name: ada });

    await tab.page.reload();
    await tab.say("Later");
    expect(await storedLines(grace, chatId)).toEqual([`${ada}: Later`]);

    await tab.click("Retry");
    await tab.message("Refused").getByText("Sent ").waitFor();
    expect(await tab.page.evaluate("localStorage.length")).toBe(0);
  });

  test("don't wait for a message that keeps crashing its handler", async () => {
    const { tab, lines } = await openChat();
    const database = await connectToDatabase();
    await database.query("alter table chat_messages add constraint no_poison check (body <> 'Poison')");

    await tab.submit("Message", "Poison");
    await write(tab);
    await expectKept(tab, [...lines, "unsent: Poison"]);
    expect(await tab.page.getByRole("alert").textContent()).toContain("failed to process");

    await database.query("alter table chat_messages drop constraint no_poison");
    await tab.click("Retry");
    await tab.message("Poison").getByText("Sent ").waitFor();
  });

  test("outlast an outage of the database, however many attempts fail", async () => {
    const { tab, ada } = await openChat();
    const database = await connectToDatabase();
    const failures = () => tab.frames.filter((frame) => /database isn't|channel_crashed/.test(frame)).length;

    // A database can only be closed from another one.
    const admin = new pg.Client(String(server.env.DATABASE_URL).replace(/\/postgres(?=\?|$)/, "/template1"));
    await admin.connect();
    onTestFinished(() => admin.end());
    await admin.query("alter database postgres allow_connections false");
    try {
      await database.query(
        "select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'team-chat'",
      );
      await tab.submit("Message", "Patient");
      await expect.poll(failures, soon).toBeGreaterThan(3);
    } finally {
      await admin.query("alter database postgres allow_connections true");
    }

    await expect.poll(() => tab.messages(), soon).toEqual([`${ada}: Patient`]);
  });

  test("aren't shown to a new account with the same name", async () => {
    const { tab, ada } = await openChat();
    await writeOffline(tab);
    await tab.click("Sign out");

    const database = await connectToDatabase();
    for (const table of ["members", "users"])
      await database.query(`delete from ${table} where name = $1`, [ada]);
    tab.goOnline();
    await tab.signInAs(ada);

    await tab.createChat("Fresh", []);
    expect(Object.keys(await tab.unread())).toEqual(["Fresh"]);
  });

  test("work with a database whose accounts have no ids yet", async () => {
    const name = newName("ada");
    await postSignIn(server.port, name, password);
    await server.stop();
    await (await connectToDatabase()).query("alter table users drop column account_id");
    await server.start();

    const tab = await TeamTab.signIn(chromium.path, server.port, name);
    await tab.createChat("Old", []);
    await tab.composer.fill("A draft");
    await tab.page.reload();
    await expectKept(tab, []);
  });

  test.each([
    ["full", fullStorage],
    ["blocked", blockedStorage],
  ])("stay in the tab, with a warning, if the storage is %s", async (_name, script) => {
    const { tab, lines } = await openChat(script);
    const warning = tab.page.getByRole("alert").getByText("Keep this tab open");
    const asksBeforeLeaving = () =>
      tab.page.evaluate(`!dispatchEvent(new Event("beforeunload", { cancelable: true }))`);

    await writeOffline(tab);
    await warning.waitFor();
    expect(await asksBeforeLeaving()).toBe(true);

    await tab.click("Sign out");
    tab.goOnline();
    await tab.signInAs(tab.user);
    await tab.open("Launch");
    await expectKept(tab, lines);

    await tab.composer.fill("");
    await warning.waitFor({ state: "detached" });
    await expect.poll(asksBeforeLeaving, soon).toBe(false);
  });

  test("have a limit in bytes, at which the text stays in the composer", async () => {
    const { tab } = await openChat();
    const body = "語".repeat(2_000);
    await tab.goOffline();

    // Each has 6,000 bytes, and a little for its ids.
    for (let count = 0; count < 33; count++) await tab.submit("Message", body);

    await tab.page.getByRole("alert").getByText("Too many messages").waitFor();
    expect(await tab.messages()).toHaveLength(32);
    expect(await tab.composer.inputValue()).toBe(body);
  });

  test("say that a discarded message may still arrive, and show it if it does", async () => {
    const { tab, ada, grace, chatId } = await openChat();
    tab.relay.dropAnswers();
    for (const body of ["Ghost", "Never sent"]) await tab.submit("Message", body);
    await expect.poll(() => storedLines(grace, chatId), soon).toContain(`${ada}: Ghost`);
    await tab.goOffline();

    await tab.page.getByRole("alert").getByText("may still arrive").waitFor();
    for (const body of ["Never sent", "Ghost"]) await tab.message(body).getByText("Discard").press("Enter");
    tab.goOnline();

    await tab.say("Last");
    await expect.poll(() => tab.messages(), soon).toEqual([`${ada}: Ghost`, `${ada}: Last`]);
  });

  test("include a chat's title: a second Create after a lost reply makes no second chat", async () => {
    const { tab, ada } = await openChat();
    const sameUser = await connectAs(server.port, ada);
    const countPlans = async () =>
      (await listChats(sameUser)).filter(({ title }) => title === "Plans").length;

    // The reload leaves no timer of the real clock.
    await tab.page.clock.install();
    await tab.page.reload();
    await tab.open("Launch");

    tab.relay.dropAnswers();
    await tab.submit("New chat", "Plans");
    await expect.poll(countPlans, soon).toBe(1);
    await tab.goOffline();
    await tab.page.clock.fastForward(61_000);
    await tab.page.getByRole("navigation").getByRole("alert").waitFor();

    tab.goOnline();
    await tab.untilConnected();
    await tab.click("Create");
    await tab.page.getByRole("heading", { name: "Plans" }).waitFor();
    expect(await countPlans()).toBe(1);

    // After a success, the same title makes another chat.
    await tab.submit("New chat", "Plans");
    await expect.poll(countPlans, soon).toBe(2);
  });

  test("are protected by a secret that isn't served", async () => {
    for (const path of [".simurgh", "..%2f..%2f.simurgh", "%2e%2e/%2e%2e/.simurgh"]) {
      const response = await fetch(`http://127.0.0.1:${server.port}/${path}/development-secret`);
      expect(response.status).toBe(404);
    }
  });
});
