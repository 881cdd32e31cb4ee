/** A page that is left, in Firefox's order: `beforeunload`, the end of the connection, and only then `pagehide`. */
import { expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import type * as Y from "yjs";
import { connect } from "../../src/client-node.js";
import { eventually, saved, start } from "./site.js";

async function openPage() {
  const page = new EventTarget();
  vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
  vi.stubGlobal("removeEventListener", page.removeEventListener.bind(page));
  vi.stubGlobal("document", { hidden: true });
  onTestFinished(() => void vi.unstubAllGlobals());

  const sockets: WebSocket[] = [];
  class Watched extends WebSocket {
    constructor(url: string, protocols?: string[]) {
      super(url, protocols);
      sockets.push(this);
    }
  }

  const site = await start();
  const client: ReturnType<typeof site.clientOf> = connect(site.url, {
    transport: Watched,
    params: { name: "ada" },
  });
  onTestFinished(() => client.disconnect());
  const { provider, text } = site.open("ada", undefined, client);
  await saved(provider);

  return {
    provider,
    text,
    storedText: site.storedText,
    /** Returns false if a listener has asked for a prompt. */
    fire: (type: string) => page.dispatchEvent(new Event(type, { cancelable: true })),
    closeConnection: () => sockets.at(-1)?.close(1001),
  };
}

/** Types the rest while the push of the first key is under way. */
async function type(text: Y.Text, keys: string): Promise<void> {
  text.insert(text.length, keys.slice(0, 1));
  for (let turn = 0; turn < 5; turn++) await undefined;
  text.insert(text.length, keys.slice(1));
}

it("stores the last edits, and asks for no prompt", async () => {
  const { text, storedText, fire, closeConnection } = await openPage();

  await type(text, "hello");
  expect(fire("beforeunload")).toBe(true);
  closeConnection();
  fire("pagehide");

  await eventually(storedText).toBe("hello");
});

it.each(["stays open", "closes"])(
  "keeps saving if the navigation is cancelled and the connection %s",
  async (fate) => {
    const { provider, text, storedText, fire, closeConnection } = await openPage();

    await type(text, "hello");
    fire("beforeunload");
    if (fate === "closes") closeConnection();
    await type(text, " again");
    await provider.whenSaved();
    expect([await storedText(), provider.error]).toEqual(["hello again", undefined]);

    await type(text, " and bye");
    fire("beforeunload");
    closeConnection();
    fire("pagehide");
    await eventually(storedText).toBe("hello again and bye");
  },
);
