/** The last edits of a provider that closes. */
import { createElement, StrictMode, useEffect } from "react";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import type * as Y from "yjs";
import { useClient } from "../../src/react.js";
import { documentProvider, type YjsProvider } from "../../src/yjs-client.js";
import { openReactPage } from "../support/browser/react-page.js";
import { speedUpTime } from "../support/fast-time.js";
import { until } from "../support/wait.js";
import { catchWarnings, docWith, eventually, saved, start } from "./site.js";

const mayBeLost = expect.stringContaining("the last edits of doc:1 may be lost");

/** Types the second word while the push of the first one is under way. */
async function typeLastWords(text: Y.Text): Promise<void> {
  text.insert(0, "last");
  for (let turn = 0; turn < 5; turn++) await undefined;
  text.insert(4, " words");
}

describe("a job that closes at once", () => {
  it("stores a deletion together with its replacement", async () => {
    const warnings = catchWarnings();
    const site = await start({ load: () => docWith("old") });
    const { provider, text, client } = await site.synced("ada");

    text.delete(0, 3);
    text.insert(0, "new");
    provider.destroy();
    client.disconnect();

    await eventually(site.storedText).toBe("new");
    expect(warnings).toEqual([mayBeLost]);
  });

  it.each(["with", "without"])("sends what waits behind a push, %s destroy", async (how) => {
    catchWarnings();
    const site = await start();
    const { provider, text, client } = await site.synced("ada");

    await typeLastWords(text);
    if (how === "with") provider.destroy();
    client.disconnect();

    await eventually(site.storedText).toBe("last words");
  });

  it("keeps what was typed after a paste that is refused", async () => {
    const site = await start({}, { bytesMax: 20_000 });
    const { provider, text } = await site.synced("ada");
    text.insert(0, "k".repeat(10_000));
    await provider.whenSaved();

    text.insert(0, "x".repeat(10_000));
    for (let turn = 0; turn < 5; turn++) await undefined;
    text.delete(0, 20_000);
    text.insert(0, "keep me");
    provider.destroy();

    await provider.whenSaved();
    expect(await site.storedText()).toBe("keep me");
  });

  it("is told if its edits could not be sent", async () => {
    const warnings = catchWarnings();
    const site = await start();
    const { provider, text, client } = await site.synced("ada");
    onTestFinished(await site.takeOffline("ada", provider));

    text.insert(0, "offline");
    const isSaved = provider.whenSaved();
    client.disconnect();

    await expect(isSaved).rejects.toThrow("closed before its edits were stored");
    provider.destroy();
    expect(warnings).toEqual([mayBeLost]);
  });
});

describe("a destroyed provider", () => {
  it.each([
    ["clears the document", (text: Y.Text) => text.delete(0, text.length)],
    ["types on", (text: Y.Text) => text.insert(0, "never ")],
  ])("sends its earlier edits only, if it was offline and the page %s", async (_what, change) => {
    const site = await start({ load: () => docWith("text") });
    const { provider, text } = await site.synced("ada");
    const comeBack = await site.takeOffline("ada", provider);

    text.insert(0, "my ");
    provider.destroy();
    change(text);
    comeBack();

    await provider.whenSaved();
    expect(await site.storedText()).toBe("my text");
  });

  it("stores a reader's refused edits if the reader was already a writer again", async () => {
    const site = await start();
    const { provider, text } = await site.synced("guest");
    text.insert(0, "before");
    await expect(provider.whenSaved()).rejects.toMatchObject({ reason: "read only" });

    site.roles.delete("guest");
    (await site.takeOffline("guest", provider))();
    await until(() => provider.isSynced, "the provider is back");
    text.insert(6, " and after");
    provider.destroy();

    await provider.whenSaved();
    expect(await site.storedText()).toBe("before and after");
  });

  it("doesn't store a reader's refused edits when the reader returns as a writer", async () => {
    catchWarnings();
    const site = await start({ load: () => docWith("text") });
    const { provider, text, client } = await site.synced("guest");
    text.delete(0, 2);
    await expect(provider.whenSaved()).rejects.toMatchObject({ reason: "read only" });

    const comeBack = await site.takeOffline("guest", provider);
    text.delete(0, 2);
    provider.destroy();
    const next = site.open("guest", undefined, client);
    site.roles.delete("guest");
    comeBack();

    await expect(provider.whenSaved()).rejects.toMatchObject({ reason: "read only" });
    await saved(next.provider);
    expect(await site.storedText()).toBe("text");
  });
});

describe("whenSaved", () => {
  it("waits for the first join, and resolves when the room has the edit", async () => {
    const warnings = catchWarnings();
    const site = await start();
    const { provider, text, client } = site.open("ada");

    text.insert(0, "early");
    await provider.whenSaved();
    expect(await site.storedText()).toBe("early");

    provider.destroy();
    client.disconnect();
    await provider.whenSaved();
    expect(warnings).toEqual([]);
  });

  it("waits through a lost connection, after destroy", async () => {
    const site = await start();
    const { provider, text } = await site.synced("ada");
    const comeBack = await site.takeOffline("ada", provider);

    text.insert(0, "offline");
    provider.destroy();
    const stored = provider.whenSaved().then(site.storedText);
    comeBack();

    expect(await stored).toBe("offline");
  });

  it.each([
    ["guest", "read only"],
    ["mallory", "unauthorized"],
  ])("rejects for %s with %s, and destroy warns", async (name, reason) => {
    const warnings = catchWarnings();
    const { provider, text } = (await start()).open(name);

    text.insert(0, "refused");
    await expect(provider.whenSaved()).rejects.toMatchObject({ reason });
    expect(warnings).toEqual([]);

    provider.destroy();
    expect(warnings).toEqual([expect.stringContaining(reason)]);
  });
});

it("a page that is left sends what waits behind a push", async () => {
  const page = new EventTarget();
  vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
  onTestFinished(() => void vi.unstubAllGlobals());
  const { provider, text } = await (await start()).synced("ada");
  // The client prefers the WebSocket that Node has since version 22.
  const send = vi.spyOn((globalThis.WebSocket ?? WebSocket).prototype, "send");
  onTestFinished(() => send.mockRestore());

  await typeLastWords(text);
  page.dispatchEvent(new Event("pagehide"));

  expect(send.mock.calls.filter(([frame]) => String(frame).includes("doc_update"))).toHaveLength(2);
  await saved(provider);
});

describe("a React component with useClient", () => {
  async function mount(site: Awaited<ReturnType<typeof start>>, doc?: Y.Doc) {
    const providers: YjsProvider[] = [];

    function Editor() {
      const client = useClient(site.url, { transport: WebSocket, params: { name: "ada" } });
      useEffect(() => {
        const provider = documentProvider(client, "doc:1", { doc });
        providers.push(provider);
        return () => provider.destroy();
      }, [client]);
      return null;
    }

    const page = await openReactPage();
    await page.render(createElement(StrictMode, null, createElement(Editor)));
    const provider = await until(() => providers[1], "the effect has run again");
    await saved(provider);
    return { page, provider };
  }

  it("stores its last words when it unmounts, and then closes the connection", async () => {
    const warnings = catchWarnings();
    const site = await start();
    const { page, provider } = await mount(site, docWith("."));

    await typeLastWords(provider.doc.getText());
    await page.close();

    await eventually(site.storedText).toBe("last words.");
    await eventually(() => site.endpoint.stats().connections).toBe(0);
    expect(warnings).toEqual([]);
  });

  it("stores its last words if it unmounts during a reconnect", async () => {
    const warnings = catchWarnings();
    const site = await start();
    const { page, provider } = await mount(site);
    const comeBack = await site.takeOffline("ada", provider);

    provider.doc.getText().insert(0, "offline");
    await page.close();
    comeBack();

    await eventually(site.storedText).toBe("offline");
    await eventually(() => site.endpoint.stats().connections).toBe(0);
    expect(warnings).toEqual([]);
  });

  it("warns if it unmounts and stays offline", async () => {
    speedUpTime(10);
    const warnings = catchWarnings();
    const site = await start();
    const { page, provider } = await mount(site);
    onTestFinished(await site.takeOffline("ada", provider));

    provider.doc.getText().insert(0, "offline");
    await page.close();

    await expect(provider.whenSaved()).rejects.toThrow("closed before its edits were stored");
    expect(warnings).toEqual([mayBeLost]);
  });
});
