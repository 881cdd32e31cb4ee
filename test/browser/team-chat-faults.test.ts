import { describe, expect, test } from "vitest";
import { requestFleet } from "../../src/cli/control/client.js";
import { pidOf } from "../support/chat/chat-nodes.js";
import { untilGone } from "../support/fleet/fleet.js";
import { requireChromium, requireServer } from "../support/servers.js";
import { type Cluster, startCluster } from "../support/team-chat/team-chat.js";
import { TeamTab } from "../support/team-chat/team-tab.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();
const postgres = requireServer("pg_ctlcluster");

const soon = { timeout: 30_000 };

async function storedMessages({ query }: Cluster, title: string): Promise<string[]> {
  const rows = await query<{ line: string }>(
    `select author || ': ' || body as line from chat_messages join chats on chats.id = chat_id
     where title = $1 and body is not null order by seq`,
    [title],
  );
  return rows.map(({ line }) => line);
}

/** Each tab has this chat open. */
async function expectStoredMessages(cluster: Cluster, title: string, tabs: TeamTab[]): Promise<void> {
  const stored = await storedMessages(cluster, title);
  for (const tab of tabs) await expect.poll(() => tab.messages(), soon).toEqual(stored);
}

/** Kills the sender's node while its transaction commits. The message is stored, and the sender never hears of it. */
async function killDuringSend(cluster: Cluster, sender: TeamTab, body: string): Promise<void> {
  const gate = await cluster.connect();
  await gate.query(`
    create function wait_at_gate() returns trigger language plpgsql
      as $$ begin perform pg_advisory_xact_lock_shared(1); return null; end $$;
    create constraint trigger gate after insert on chat_messages initially deferred
      for each row execute function wait_at_gate();
    select pg_advisory_lock(1)`);
  const isWaiting = async (statement: string) => {
    const sql = "select from pg_stat_activity where wait_event_type = 'Lock' and query like $1";
    return (await cluster.query(sql, [statement])).length > 0;
  };

  await sender.submit("Message", body);
  await until(() => isWaiting("commit"), "the send is committing");
  await sender.message(body).getByText("Sending…").waitFor();

  const pid = await pidOf(cluster.fleet, sender.node);
  process.kill(pid, "SIGKILL");
  await until(() => isWaiting("%from chats%for update"), "another node has the retry");
  await gate.end();
  await sender.message(body).getByText("Sent ").waitFor();

  const isWhole = async () => (await cluster.fleet.nodes()).every((node) => node.ready && node.pid !== pid);
  await until(isWhole, "the killed node is back", 30_000);
}

/** The tabs send at the same time, once whenever another old node has gone. */
async function sendDuringDeploy({ fleet }: Cluster, tabs: TeamTab[]): Promise<void> {
  const oldPids = (await fleet.nodes()).flatMap((node) => node.pid ?? []);
  const countOld = async () => (await fleet.nodes()).filter(({ pid }) => oldPids.includes(pid ?? 0)).length;

  async function keepSending(): Promise<void> {
    for (const left of [3, 2, 1, 0]) {
      await until(async () => (await countOld()) <= left, `${left} old nodes are left`, 60_000);
      await Promise.all(tabs.map((tab) => tab.say(`${tab.user} with ${left} old nodes`)));
    }
  }

  await Promise.all([
    requestFleet(fleet.port, { command: "deploy", limitMs: 5_000, settleMs: 0 }),
    keepSending(),
  ]);
  await untilGone(oldPids);
}

/** Returns a function that tells whether the element has ever been missing since this call. */
async function watchForRemoval(tab: TeamTab, body: string): Promise<() => Promise<boolean>> {
  const article = await tab.message(body).elementHandle();
  return async () => (await article?.evaluate((element) => element.isConnected)) !== true;
}

describe.skipIf(chromium.missing || postgres.missing)("the team chat on three nodes", () => {
  test("shows the database's messages after a kill, a deploy, a database crash and a long time offline", async () => {
    const cluster = await startCluster({ HISTORY_TTL_MS: "5000" });
    const signIn = (user: string) => TeamTab.signIn(chromium.path, cluster.fleet.port, user);

    const [ada, grace, linus] = [await signIn("ada"), await signIn("grace"), await signIn("linus")];
    expect(new Set([ada.node, grace.node, linus.node]).size).toBe(3);
    const linusPhone = await signIn("linus");
    const tabs = [ada, grace, linus, linusPhone];

    await ada.createChat("Lunch", ["grace", "linus"]);
    await ada.say("Soup?");
    await ada.createChat("Launch", ["grace", "linus"]);
    for (const tab of tabs) await tab.open("Launch");
    for (const body of ["Hello", "A typo", "A mistake"]) await ada.say(body);

    await killDuringSend(cluster, grace, "Through a kill");
    await expectStoredMessages(cluster, "Launch", tabs);

    await sendDuringDeploy(cluster, [ada, grace, linus]);
    await expectStoredMessages(cluster, "Launch", tabs);

    await cluster.postgres.stop("immediate");
    await grace.submit("Message", "Through a crash");
    await grace.page.getByRole("alert").getByText("The server isn't available.").waitFor();
    await cluster.postgres.start();
    await until(async () => (await cluster.fleet.nodes()).every(({ ready }) => ready), "the nodes are ready");
    await grace.untilConnected();
    await grace.message("Through a crash").getByText("Sent ").waitFor();
    await expectStoredMessages(cluster, "Launch", tabs);

    // Linus misses more than a page of changes, an edit, a deletion, and messages in another chat.
    const wasBlank = await watchForRemoval(linus, "Hello");
    await Promise.all([linus.goOffline(), linusPhone.goOffline()]);
    await linus.submit("Message", "From a tunnel");
    await ada.edit("A typo", "No typo");
    await ada.delete("A mistake");
    for (let count = 1; count <= 55; count++) await ada.submit("Message", `Step ${count}`);
    await ada.message("Step 55").getByText("Sent ").waitFor();

    await ada.open("Lunch");
    for (const body of ["Salad?", "Pizza?", "Cake?"]) await ada.say(body);
    await ada.delete("Cake?");
    await ada.open("Launch");
    await ada.click("Show older messages");
    await ada.message("Hello").waitFor();

    await linus.page.getByRole("alert").getByText("The server isn't available.").waitFor();
    const inHistory = `select from simurgh.outbox union all
      select from simurgh.messages where key like '%inbox:linus%' and expires_at > now()`;
    await until(async () => (await cluster.query(inHistory)).length === 0, "the history has expired", 30_000);

    linus.frames.length = 0;

    // Nothing else happens until the phone has caught up, so no later event can help it.
    linusPhone.goOnline();
    await expectStoredMessages(cluster, "Launch", [linusPhone]);

    linus.goOnline();
    await expect.poll(() => linus.frames.join(), soon).toContain('"recovered":false');
    await linus.message("Step 55").waitFor();
    expect(await wasBlank()).toBe(false);

    await linus.message("From a tunnel").getByText("Sent ").waitFor();
    await expectStoredMessages(cluster, "Launch", tabs);

    const stored = await storedMessages(cluster, "Launch");
    expect(stored.slice(0, 3)).toEqual(["ada: Hello", "ada: No typo", "grace: Through a kill"]);
    expect(new Set(stored).size).toBe(3 + 4 * 3 + 1 + 55 + 1);
    expect(stored).toHaveLength(new Set(stored).size);

    // Ada has scrolled up, so she hasn't read the last message yet.
    await expect.poll(() => ada.unread(), soon).toEqual({ Launch: "1", Lunch: "0" });
    for (const tab of tabs) await tab.scrollToEnd();

    for (const tab of tabs) {
      const expected = { Launch: "0", Lunch: tab === ada ? "0" : "3" };
      await expect.poll(() => tab.unread(), soon).toEqual(expected);
    }

    // Reading in one tab clears the count in the user's other tab, and nobody else's.
    await linusPhone.open("Lunch");
    await expectStoredMessages(cluster, "Lunch", [linusPhone]);
    await expect.poll(() => linus.unread(), soon).toEqual({ Launch: "0", Lunch: "0" });
    expect(await grace.unread()).toEqual({ Launch: "0", Lunch: "3" });
  }, 300_000);
});
