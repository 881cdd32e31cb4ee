/** The Yjs provider, on `simurgh/client`. Needs the packages `yjs` and `y-protocols`. */

export { documentProvider } from "./yjs/client/provider.js";
export type {
  DocumentProvider,
  ProviderEvents,
  ProviderListener,
  ProviderOptions,
  YjsProvider,
} from "./yjs/client/provider-types.js";
