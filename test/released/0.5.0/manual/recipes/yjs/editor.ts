// editor.ts
import { Editor } from "@tiptap/core";
import { Collaboration } from "@tiptap/extension-collaboration";
import { CollaborationCaret } from "@tiptap/extension-collaboration-caret";
import { StarterKit } from "@tiptap/starter-kit";
import { connect } from "simurgh/client";
import { documentProvider } from "simurgh/yjs-client";
import type { App } from "./server.js";

export function openEditor(element: HTMLElement, status: HTMLElement, name: string) {
  const client = connect<App>("ws://localhost:4000/socket", { params: { name } });
  const provider = documentProvider(client, "doc:minutes");

  const editor = new Editor({
    element,
    editable: false,
    extensions: [
      StarterKit.configure({ undoRedo: false }),
      Collaboration.configure({ document: provider.doc }),
      CollaborationCaret.configure({ provider, user: { name, color: "#f5c542" } }),
    ],
  });

  provider.onStatus(() => {
    if (editor.isEditable !== provider.canWrite) editor.setEditable(provider.canWrite);

    if (provider.error) status.textContent = provider.error.message;
    else if (!provider.isSynced) status.textContent = "Offline";
    else status.textContent = provider.hasUnsavedChanges ? "Saving" : "Saved";
  });

  addEventListener("beforeunload", (event) => {
    if (provider.hasUnsavedChanges) event.preventDefault();
  });
}
