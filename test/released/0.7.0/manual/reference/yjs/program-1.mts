import { connect } from "simurgh/client";
import { documentProvider } from "simurgh/yjs-client";

export async function sign(name: string) {
  const client = connect("ws://localhost:4000/socket", { params: { name } });
  const provider = documentProvider(client, "doc:minutes");

  try {
    provider.doc.getMap("signatures").set(name, true);
    await provider.whenSaved();
  } finally {
    provider.destroy();
    client.disconnect();
  }
}
