import type { Awareness } from "y-protocols/awareness";
import type * as Y from "yjs";

/** The events that editors know from y-websocket and Hocuspocus, with what their listeners get. */
export interface ProviderEvents {
  /** `isSynced` has changed to this. */
  sync: boolean;
  /** `isSynced` has become true. */
  synced: { state: boolean };
  /** The provider has joined its topic, is trying to, or has stopped. */
  status: { status: "connected" | "connecting" | "disconnected" };
}

/** Editors also listen for events of other providers, which never fire here. */
export type ProviderListener<Name extends string> = (
  value: Name extends keyof ProviderEvents ? ProviderEvents[Name] : never,
) => void;

/** The document and the status of a provider. {@link YjsProvider} has the rest. */
export interface DocumentProvider {
  readonly doc: Y.Doc;
  readonly awareness: Awareness;
  /** Whether the provider is connected, and `doc` has the server's content. */
  readonly isSynced: boolean;
  /** Whether `doc` has edits that the server has not stored yet. */
  readonly hasUnsavedChanges: boolean;
  /** What the server's `join` has replied. It stays while the client is offline. False before the first join, and after a refusal. */
  readonly canWrite: boolean;
  /** Why the join or the latest save has failed, usually a `ChannelError`. A lost connection is no error. */
  readonly error: Error | undefined;
  /** Calls `listener` after each change of `isSynced`, `hasUnsavedChanges`, `canWrite` or `error`. Returns a function that removes it. */
  onStatus(listener: () => void): () => void;
  /** Removes the page's caret, and leaves the topic once the edits so far are saved or refused. Later changes of `doc` are never sent. */
  destroy(): void;
}

/** What `documentProvider` returns. Pass it, or its `doc` and `awareness`, to the binding of your editor. */
export interface YjsProvider extends DocumentProvider {
  /** What the event `sync` has reported last. */
  readonly synced: boolean;
  /** Adds a listener for one of the {@link ProviderEvents}. */
  on<Name extends string>(event: Name, listener: ProviderListener<Name>): void;
  /** The same for the next such event only. */
  once<Name extends string>(event: Name, listener: ProviderListener<Name>): void;
  /** Removes a listener of `on` or `once`. */
  off<Name extends string>(event: Name, listener: ProviderListener<Name>): void;
  /**
   * Resolves when the server has stored all edits, even after `destroy`. It waits through outages. Rejects if the server refuses the
   * edits, or if the provider or its client is closed before they are stored.
   *
   * @example
   * ```ts
   * import { connect } from "simurgh/client";
   * import { documentProvider } from "simurgh/yjs-client";
   *
   * const client = connect("ws://localhost:4000/socket");
   * const provider = documentProvider(client, "doc:minutes");
   *
   * provider.doc.getText().insert(0, "Hello");
   * await provider.whenSaved();
   * provider.destroy();
   * client.disconnect();
   * ```
   */
  whenSaved(): Promise<void>;
  /** Joins the topic, after `disconnect` or a refusal, or with the option `connect: false`. */
  connect(): void;
  /** Removes the page's caret, and leaves the topic once the edits so far are saved or refused. From then on, edits wait for `connect`. */
  disconnect(): void;
}

/** Options of `documentProvider`. */
export interface ProviderOptions<Params = object> {
  /** A document of your own. Its content is merged with the server's. Default: a new one. */
  readonly doc?: Y.Doc | undefined;
  /** An `Awareness` of your own, for that document. `destroy` leaves it usable. Default: a new one. */
  readonly awareness?: Awareness | undefined;
  /** The params of the join, or a function that returns them. */
  readonly params?: Params | undefined;
  /** False: the provider joins only when `connect` is called, as Lexical does. Default: true. */
  readonly connect?: boolean | undefined;
}
