import * as Y from "yjs";
import type { Client } from "../../../src/client/connect.js";
import type { AnyChannels } from "../../../src/client/types.js";
import type { DocumentProvider } from "../../../src/yjs-client.js";
import { until } from "../../support/wait.js";
import type { ProviderModule } from "../releases.js";

/** Longer than the longest fault, and the slowest way back after it. */
export const WAIT_MS = 90_000;

let tabs = 0;

/** A client with one provider. */
export class DocumentTab {
  readonly client: Client<AnyChannels>;
  readonly provider: DocumentProvider;
  readonly #topic: string;

  constructor({ connect, documentProvider }: ProviderModule, url: string, topic: string, doc = new Y.Doc()) {
    const client = connect(url, { params: { tab: String(tabs++) } });

    this.client = client;
    this.provider = documentProvider(client, topic, { doc });
    this.#topic = topic;
  }

  get text(): Y.Text {
    return this.provider.doc.getText();
  }

  async untilSaved(): Promise<void> {
    const { provider } = this;
    await until(() => provider.isSynced && !provider.hasUnsavedChanges, `${this.#topic} is saved`, WAIT_MS);
  }

  close(): void {
    this.provider.destroy();
    this.client.disconnect();
  }
}
