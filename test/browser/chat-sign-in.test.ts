import { describe, expect, test } from "vitest";
import { useChatTabs } from "../support/chat/chat-tabs.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

describe.skipIf(chromium.missing)("the sign-in of the chat", () => {
  const chat = useChatTabs(chromium.path, ["--nodes", "2", "--balancer", "embedded"]);

  /** A page becomes a guest if its sign-in takes 3 s, as on a busy machine. This one waits without a limit. */
  async function openPatiently(hash: string) {
    const tab = await chat().open(hash);
    const waitForever = "AbortSignal.timeout = () => new AbortController().signal; undefined";
    await tab.page.evaluate(waitForever);
    await tab.page.addInitScript(waitForever);
    return tab;
  }

  test("requests a token for the name, and a new one if the server refuses it", async () => {
    const tab = await openPatiently("#signed-in");
    const { page } = tab;
    await page.fill("#name-input", "Hudhud");
    await Promise.all([page.waitForResponse("**/session"), page.press("#name-input", "Enter")]);
    // The new name makes this page reconnect, for which it requests another token.
    const address = page.url();
    await page.goto("about:blank");

    const requests: unknown[] = [];
    await page.route("**/session", async (route) => {
      requests.push(route.request().postDataJSON());
      const response = await route.fetch();
      const answer = await response.json();
      // The first token is invalid, as after a change of the secret.
      const token = requests.length === 1 ? `${answer.token}AAAA` : answer.token;
      await route.fulfill({ response, json: { ...answer, token } });
    });
    await page.goto(address);
    await tab.untilConnected();
    expect(requests.length).toBeGreaterThanOrEqual(2);
    expect(requests[0]).toEqual({ name: "Hudhud" });
    await tab.say("here I am");
    await tab.untilShown("here I am");
    // The browser reports only the refused attempts.
    const refused = tab.problems.splice(0);
    expect(refused.length).toBeGreaterThan(0);
    for (const problem of refused) expect(problem).toMatch(/has refused the connection|401/);
  });

  test("sends a new token on the open connection after a change of the name", async () => {
    const tab = await openPatiently("#renewed");
    const { page } = tab;
    const [sent, received]: [string[], string[]] = [[], []];
    page.on("websocket", (socket) => {
      socket.on("framesent", ({ payload }) => void sent.push(String(payload)));
      socket.on("framereceived", ({ payload }) => void received.push(String(payload)));
    });
    await page.reload();
    await tab.untilConnected();
    await page.fill("#name-input", "Simurgh");
    await page.press("#name-input", "Enter");
    const answer = () => received.find((text) => text.includes('"expires_at"'));
    await until(() => answer() !== undefined, "the server replies to the new token");
    expect(sent.filter((text) => text.includes('"access_token"'))).toHaveLength(1);
    expect(answer()).toContain('"status":"ok"');
  });

  test("connects the user as a guest if it fails", async () => {
    const tab = await chat().open("#guest");
    await tab.page.route("**/session", (route) => route.abort());
    await tab.page.reload();
    await tab.untilConnected();
    await tab.say("a guest");
    await tab.untilShown("a guest");
    for (const problem of tab.problems.splice(0)) expect(problem).toMatch(/session|ERR_FAILED/);
  });
});
