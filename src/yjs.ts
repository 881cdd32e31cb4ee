/** The server of shared documents. Needs the package `yjs`. */

export type { DocumentState, StoredUpdates } from "./yjs/document-state.js";
export { type DocumentOptions, readDocument, withDocument } from "./yjs/with-document.js";
