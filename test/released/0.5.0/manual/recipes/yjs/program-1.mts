import { channel, createEndpoint, socket } from "simurgh";
import { readDocument, withDocument } from "simurgh/yjs";
import * as Y from "yjs";

declare function findBytes(topic: string): Promise<Uint8Array | undefined>;
declare function storeBytes(topic: string, bytes: Uint8Array): Promise<void>;

const notes = withDocument(
  channel().join(() => ({ canWrite: true })),
  {
    load: (topic) => findBytes(topic),
    save: (topic, doc) => storeBytes(topic, Y.encodeStateAsUpdate(doc)),
    idleMs: 3_600_000,
  },
);

const endpoint = createEndpoint({ sockets: { "/socket": socket().channel("doc:*", notes) } });
await endpoint.listen(4000);

const doc = await readDocument(endpoint.room("doc:minutes"));
console.log(doc?.getXmlFragment("default").toString());
