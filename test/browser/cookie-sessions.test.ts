import { channel, type Endpoint, socket } from "simurgh";
import { describe, expect, onTestFinished, test } from "vitest";
import { authJsApp, betterAuthApp, expressSessionApp } from "../support/auth/cookie-sessions.js";
import { startBrowser } from "../support/browser/browser.js";
import { servePages } from "../support/browser/client-page.js";
import { requireChromium } from "../support/servers.js";
import { until } from "../support/wait.js";

const chromium = requireChromium();

const room = channel<object, { user: string }>()
  .join(() => {})
  .on("who", (ch) => ({ user: ch.assigns.user }));

describe.skipIf(chromium.missing).each([
  ["Auth.js", authJsApp],
  ["Better Auth", betterAuthApp],
  ["express-session", expressSessionApp],
])("a cookie session of %s", (library, createApp) => {
  async function start(lifetimeS: number) {
    const app = createApp({ lifetimeS, revoke: (revocation) => endpoint.revoke(revocation) });
    const users = socket({
      auth: { verifier: app.verifier, cookie: app.cookie },
      connect: ({ token }) => ({ user: token.subject ?? "" }),
    });
    const served = await servePages({ sockets: { "/socket": users.channel("room:*", room) } }, app.routes);
    const endpoint: Endpoint = served.endpoint;
    const browser = await startBrowser(chromium.path);
    onTestFinished(() => browser.close());

    async function openTab() {
      const { page } = await browser.open(served.origin);
      await page.evaluate(`{ ${app.script}
        globalThis.client = simurgh.connect("/socket");
        globalThis.room = client.channel("room:1");
        void room.join();
      }`);
      return {
        run: (code: string) => page.evaluate(`(async () => { ${code} })()`),
        who: () => page.evaluate("room.push('who', {}, { timeoutMs: 30000 }).then(({ user }) => user)"),
        status: () => page.evaluate("client.status"),
      };
    }
    const isRefused = async () => {
      const before = endpoint.stats().refused_connects_total;
      await until(() => endpoint.stats().refused_connects_total > before, "a connection is refused");
    };
    return { endpoint, browser, openTab, isRefused };
  }

  test("follows the user through sign-in, a second user and sign-out", async () => {
    const { endpoint, browser, openTab, isRefused } = await start(3_600);
    const tab = await openTab();
    await isRefused();

    await tab.run("await signIn('ada'); await client.renewToken();");
    expect(await tab.who()).toBe("ada");
    const cookies = await browser.context.cookies();
    expect(cookies.some(({ name }) => name.endsWith(".1"))).toBe(library === "Auth.js");

    await tab.run("await signIn('omar'); await client.renewToken();");
    expect(await tab.who()).toBe("omar");

    const otherTab = await openTab();
    expect(await otherTab.who()).toBe("omar");
    await tab.run("await signOut()");
    await until(() => endpoint.stats().connections === 0, "both tabs are disconnected");
    await isRefused();
    expect([await tab.status(), await otherTab.status()]).toEqual(["connecting", "connecting"]);
    await until(() => otherTab.run("return client.error?.isRefused"), "the page knows of the refusal");
  });

  test("lasts while the page refreshes it, and then expires", async () => {
    const { endpoint, openTab, isRefused } = await start(3);
    const tab = await openTab();
    await tab.run(
      "await signIn('omar'); globalThis.timer = setInterval(refresh, 300); await client.renewToken();",
    );
    expect(await tab.who()).toBe("omar");

    await until(() => endpoint.stats().expired_closes_total > 0, "the first cookie has expired");
    await until(async () => (await tab.who()) === "omar", "the refreshed cookie is accepted");
    // Each connection lasts until its cookie expires.
    const { connects_total, expired_closes_total } = endpoint.stats();
    expect(connects_total).toBeLessThanOrEqual(expired_closes_total + 2);

    await tab.run("clearInterval(timer)");
    await isRefused();
    expect(endpoint.stats().connections).toBe(0);
  });
});
