import { connect } from "simurgh/client";
import { documentProvider } from "simurgh/yjs-client";

const client = connect("/socket");

export function providerFactory(topic, docs) {
  const provider = documentProvider(client, topic, { connect: false });
  docs.set(topic, provider.doc);
  return provider;
}
