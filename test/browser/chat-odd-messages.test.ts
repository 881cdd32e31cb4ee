/** Every event that the page listens to, with payloads that the dashboard, the HTTP API or `endpoint.broadcast` can send. */

import { describe, expect, test } from "vitest";
import type { ChatPage } from "../support/chat/chat-page.js";
import { dashboardToken, startLocalChat } from "../support/chat/local-chat.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

const huge = "x".repeat(100_000);
const bytes = new Uint8Array([0, 255, 1]);
/** `String()` throws for it. */
const unprintable = { toString: 1, valueOf: 1 };
const oddValues = [null, 7, [], unprintable, "", huge];
const oddDates = ["yesterday", "2027-13-45", "+275760-09-13T00:00:00.001Z", "-271821-04-20T00:00:00Z"];
const regular = { name: "Attar", node: "n1@test", at: "2027-01-01T00:00:00Z" };

/** A payload of `new_msg`, and the text that pages show for it. */
type Case = readonly [payload: object, shown: string | undefined];

function withField(field: string, value: unknown, index: number): Case {
  const body = `${field} ${index}`;
  return [{ ...regular, id: body, body, [field]: value }, body];
}

const cases: readonly Case[] = [
  [{ body: "Hello" }, "Hello"],
  [{ body: "Hello" }, "Hello"],
  [{}, undefined],
  [bytes, undefined],
  ...[null, 7, [], unprintable, " "].map((body): Case => [{ ...regular, body }, undefined]),
  [{ body: huge }, `${huge.slice(0, 4_000)}…`],
  ...["id", "name", "node"].flatMap((field) => oddValues.map((value, n) => withField(field, value, n))),
  ...[...oddValues, ...oddDates].map((value, n) => withField("at", value, n)),
  [{ body: "the page's fields", kind: "note", own: true, status: "failed" }, "the page's fields"],
  [{ id: "twice", body: "first" }, "first"],
  [{ id: "twice", body: "first" }, undefined],
  [{ id: "twice", body: "second" }, "second"],
];

const metas = [...oddValues.slice(1), "constructor"].map((value, n) => ({
  phx_ref: `ref ${n}`,
  ...Object.fromEntries(["node", "device", "at", "typing"].map((field) => [field, value])),
}));
const oddPeople = { [huge]: { metas }, "": { metas: [{}] } };

/** Events and payloads without a message. */
const otherEvents: readonly (readonly [event: string, payload: object])[] = [
  ["presence_diff", { joins: oddPeople, leaves: {} }],
  ["presence_diff", { joins: {}, leaves: oddPeople }],
  ["presence_state", oddPeople],
  ...[undefined, "many", -5].map((keys) => ["presence_count", { keys }] as const),
  ...["history", "position", "room_state", "room_diff", "shout"].flatMap((event) =>
    [{}, bytes, { recovered: false, count: huge, state: null, changes: 7 }].map(
      (one) => [event, one] as const,
    ),
  ),
];

/** Switches to another chat and back, and checks that each heading belongs to the chat that gets the messages. */
async function expectUsable(tab: ChatPage, witness: ChatPage, word: string): Promise<void> {
  await tab.enter("private");
  expect(await tab.page.textContent("#chat-title")).toBe("#private");
  expect(await tab.bodies()).toEqual([]);

  await tab.enter("lobby");
  expect(await tab.page.textContent("#chat-title")).toBe("#lobby");
  await tab.say(word);
  await witness.untilShown(word);
  expect(await tab.page.textContent("#chat-here")).toMatch(/^\d+ (person|people) here$/);
}

describe.skipIf(chromium.missing)("the page of the chat", () => {
  test("shows a message that is published as the dashboard's hints suggest", async () => {
    const { open, browser, dashboardUrl } = await startLocalChat(chromium.path);
    const tab = await open();
    const { page: dashboard } = await browser.open(`${dashboardUrl}#token=${dashboardToken}`);

    const form = dashboard.locator("form:has([data-action=publish])");
    for (const field of [form.getByLabel("Topic"), form.getByLabel("Event")])
      await field.fill((await field.getAttribute("placeholder")) ?? "");
    await form.getByRole("button").click();
    await tab.untilShown("Hello");

    const followHint = await dashboard.getAttribute("#follow-name", "placeholder");
    expect(followHint).toBe(await form.getByLabel("Topic").inputValue());
    expect(tab.problems).toEqual([]);
  });

  test("keeps its heading with its messages after a message with only a body", async () => {
    const { open, endpoint } = await startLocalChat(chromium.path);
    await endpoint.broadcast("room:lobby", "new_msg", { body: "Hello" });
    const [tab, witness] = [await open(), await open()];

    await expectUsable(tab, witness, "in the lobby");
    expect(await witness.bodies()).toEqual(["Hello", "in the lobby"]);
    expect(tab.problems).toEqual([]);
  });

  test("shows the same of odd messages live, in a chat that wasn't open, and after a reload", async () => {
    const { open, endpoint } = await startLocalChat(chromium.path);
    const [tab, elsewhere] = [await open(), await open("#elsewhere")];
    await tab.page.setViewportSize({ width: 360, height: 640 });

    for (const [payload] of cases) await endpoint.broadcast("room:lobby", "new_msg", payload);
    const expected = cases.flatMap(([, shown]) => shown ?? []);

    async function expectShown(shownIn: ChatPage): Promise<void> {
      await shownIn.untilShown("second");
      expect(await shownIn.bodies()).toEqual(expected);
      expect(await shownIn.bodies(".own")).toEqual([]);
      expect((await shownIn.page.innerHTML("#messages")).length).toBeLessThan(huge.length / 2);
      expect(
        await shownIn.page.locator("#messages").evaluate((box) => box.scrollWidth - box.clientWidth),
      ).toBe(0);
    }

    await expectShown(tab);
    await elsewhere.enter("lobby");
    await expectShown(elsewhere);
    await tab.page.reload();
    await expectShown(tab);

    await expectUsable(elsewhere, tab, "still here");
    expect([...tab.problems, ...elsewhere.problems]).toEqual([]);
  });

  test("works after odd payloads of its other events, in a chat and in the poll", async () => {
    const { open, endpoint } = await startLocalChat(chromium.path);
    const tab = await open();
    await tab.page.locator("#poll").waitFor();

    for (const [index, [event, payload]] of otherEvents.entries()) {
      for (const topic of ["poll", "room:lobby"]) await endpoint.broadcast(topic, event, payload);
      await endpoint.broadcast("room:lobby", "new_msg", { body: `after ${index}` });
      await tab.untilShown(`after ${index}`);

      const people = await tab.page.locator("#people, #chat-here, #typing").allTextContents();
      expect(people.join(), event).not.toMatch(/NaN|undefined|object|(?<!guest)-\d|x{200}/);
    }

    expect(await tab.page.locator(".note").count()).toBe(0);
    await expectUsable(tab, tab, "still here");
    await tab.page.getByRole("button", { name: "Tea" }).click();
    await tab.page.getByRole("button", { name: "Tea 1 vote" }).waitFor();
    expect(tab.problems).toEqual([]);
  });

  test("works after presence events that the client can't read", async () => {
    const { open, endpoint } = await startLocalChat(chromium.path);
    const tab = await open();
    await until(async () => (await tab.people()).length === 1, "the tab lists itself");

    for (const event of ["presence_diff", "presence_count", "presence_state"])
      for (const payload of [bytes, { body: "Hello" }, { joins: { a: { metas: [null] } } }])
        await endpoint.broadcast("room:lobby", event, payload);

    await expectUsable(tab, await open(), "still here");
  });
});
