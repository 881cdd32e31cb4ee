/** The server of shared documents. Needs the package `yjs`. */

export type { DocumentState, StoredUpdates } from "./yjs/document-state.js";
export { type EditOptions, editDocument, readDocument } from "./yjs/server-access.js";
export { type DocumentOptions, withDocument } from "./yjs/with-document.js";
