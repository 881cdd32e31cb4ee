/** Runs in the browser. The tests use its globals. */
import { connect, indexedDb, otherPresences, setPresence } from "../../src/client.js";
import { documentProvider } from "../../src/yjs-client.js";
import { asksBeforeLeaving, heldLocks, watchUnloadListeners } from "./page-probes.js";

/** Binds the page's text field to a document. Keys only append. */
async function edit(url: string, options = {}): Promise<void> {
  const client = connect(url, options);
  const provider = documentProvider(client, "doc:1");
  const text = provider.doc.getText();
  const field = document.body.appendChild(document.createElement("textarea"));
  // Firefox would load an icon for the resize handle, and doesn't cache a page that's left while something is loading.
  field.style.resize = "none";

  field.addEventListener("input", () => text.insert(text.length, field.value.slice(text.length)));
  text.observe(() => {
    field.value = text.toString();
  });

  /** Each key has its own task, like a real one. Unlike a timer, a message takes no time, so no reply arrives in between. */
  async function type(keys: string): Promise<void> {
    for (const key of keys) {
      const { port1, port2 } = new MessageChannel();
      await new Promise((resolve) => {
        port1.onmessage = resolve;
        port2.postMessage(null);
      });
      text.insert(text.length, key);
    }
  }

  Object.assign(globalThis, { client, provider, text, type });
  await new Promise((resolve) => provider.once("synced", resolve));
}

Object.assign(globalThis, {
  connect,
  indexedDb,
  otherPresences,
  setPresence,
  edit,
  asksBeforeLeaving,
  heldLocks,
  watchUnloadListeners,
  // Not a fraction, because geckodriver can change its last digit.
  pageId: crypto.randomUUID(),
  wasRestored: false,
});
addEventListener("pageshow", ({ persisted }) => Object.assign(globalThis, { wasRestored: persisted }));
