/** The Yjs provider, on `simurgh/client`. Needs the packages `yjs` and `y-protocols`. */

export { type DocumentProvider, documentProvider, type ProviderOptions } from "./yjs/client/provider.js";
