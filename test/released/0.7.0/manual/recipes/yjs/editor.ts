// editor.ts
import { Editor, Extension } from "@tiptap/core";
import { Collaboration, isChangeOrigin } from "@tiptap/extension-collaboration";
import { CollaborationCaret } from "@tiptap/extension-collaboration-caret";
import { Plugin } from "@tiptap/pm/state";
import { StarterKit } from "@tiptap/starter-kit";
import { connect } from "simurgh/client";
import { documentProvider } from "simurgh/yjs-client";
import type { App } from "./server.js";

export function openEditor(element: HTMLElement, status: HTMLElement, name: string) {
  const client = connect<App>("ws://localhost:4000/socket", { params: { name } });
  const provider = documentProvider(client, "doc:minutes");

  // Extensions such as UniqueID also change a document that isn't editable.
  const readOnly = new Plugin({
    filterTransaction: (tr) => provider.canWrite || !tr.docChanged || isChangeOrigin(tr),
  });

  const editor = new Editor({
    element,
    editable: false,
    extensions: [
      // Each writer who opens the document would add a trailing paragraph.
      StarterKit.configure({ undoRedo: false, trailingNode: false }),
      Collaboration.configure({ document: provider.doc }),
      CollaborationCaret.configure({ provider, user: { name, color: "#f5c542" } }),
      Extension.create({ name: "readOnly", addProseMirrorPlugins: () => [readOnly] }),
    ],
  });

  provider.onStatus(() => {
    if (editor.isEditable !== provider.canWrite) editor.setEditable(provider.canWrite);

    if (provider.error) status.textContent = provider.error.message;
    else if (!provider.isSynced) status.textContent = "Offline";
    else status.textContent = provider.hasUnsavedChanges ? "Saving" : "Saved";
  });

  function warnIfUnsaved(event: Event) {
    if (provider.hasUnsavedChanges) event.preventDefault();
  }
  addEventListener("beforeunload", warnIfUnsaved);

  return async function close() {
    editor.destroy();
    provider.destroy();

    await provider.whenSaved().finally(() => {
      removeEventListener("beforeunload", warnIfUnsaved);
      client.disconnect();
    });
  };
}
