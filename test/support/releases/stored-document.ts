/** A third application whose data is in `test/released`: a Yjs document. It shares the store of `stored-app.ts`. */

import type { EndpointOptions } from "simurgh";
import type { DocumentOptions } from "simurgh/yjs";
import type { ReleaseWithDocuments } from "./releases.js";
import { storedOptions } from "./stored-app.js";

export const documentTopic = "doc:minutes";

/** The text that `load` has returned. It is long enough that the edits cause no compaction. */
export const loadedText = `Minutes ${"of a long meeting. ".repeat(300)}`;

/** Typed one character at a time, which leaves both merged and single updates in the state. */
export const typedText = "Zoë agrees, and so does everybody else here. ";

export function documentApp(
  { channel, createEndpoint, socket, withDocument }: ReleaseWithDocuments,
  options: Partial<EndpointOptions>,
  documentOptions: DocumentOptions,
) {
  const editable = channel().join(() => ({ canWrite: true }));
  const editors = socket().channel("doc:*", withDocument(editable, documentOptions));

  return createEndpoint({ sockets: { "/socket": editors }, ...storedOptions, ...options });
}
