import { basicSetup, EditorView } from "codemirror";
import type { DocumentProvider } from "simurgh/yjs-client";
import { yCollab } from "y-codemirror.next";

export function openCode(parent: HTMLElement, { doc, awareness }: DocumentProvider) {
  awareness.setLocalStateField("user", { name: "Ada", color: "#f5c542" });

  const text = doc.getText();
  return new EditorView({
    parent,
    doc: text.toString(),
    extensions: [basicSetup, yCollab(text, awareness)],
  });
}
