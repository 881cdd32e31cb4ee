import * as Y from "yjs";
import { documentProvider, type YjsProvider } from "../../../src/yjs-client.js";
import { userOf } from "./model.js";
import type { Page } from "./page.js";

export interface Editor {
  readonly provider: YjsProvider;
  /** The user who has signed in on the page when it was opened. */
  readonly name: string;
  /** Whose it may be. */
  readonly users: readonly string[];
  /** Whether the server had named that user then. */
  readonly isOfKnownUser: boolean;
  readonly typed: number[];
}

/** The documents of a page: one for each of its users, which stays open while the others are signed in. */
export class Editors {
  readonly all: Editor[] = [];
  readonly #page: Page;

  constructor(page: Page) {
    this.#page = page;
  }

  /** Types in the latest editor of the user, or in a new one before it has synced. */
  type(id: number): void {
    const { client, model, believedUser, isCalm } = this.#page;
    if (believedUser === null) return;

    let editor = this.all.findLast(({ name }) => name === believedUser);
    if (editor === undefined) {
      const provider = documentProvider(client, "doc");
      editor = {
        provider,
        name: believedUser,
        users: model.authors.map(userOf),
        isOfKnownUser: isCalm,
        typed: [],
      };
      this.all.push(editor);
    }

    editor.provider.doc.getArray("typed").push([id]);
    editor.provider.awareness.setLocalState({ id });
    editor.typed.push(id);
  }

  close(): void {
    for (const { provider } of this.all) provider.destroy();
  }
}

/** The ids of the documents whose edits or carets a frame has. */
export function editorsIn(frame: string): number[] {
  const [, , , event, { update, client, state }] = JSON.parse(frame);
  if (event === "doc_awareness" && state !== null) return [client];
  if (event !== "doc_update") return [];
  return Y.decodeUpdate(Buffer.from(update, "base64")).structs.map(({ id }) => id.client);
}
