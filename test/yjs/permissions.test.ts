import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../src/client-node.js";
import { channel, socket, type TokenVerifier } from "../../src/index.js";
import { readDocument, withDocument } from "../../src/yjs.js";
import { documentProvider } from "../../src/yjs-client.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { speedUpTime } from "../support/fast-time.js";
import { catchWarnings, saved } from "./site.js";

const start = useEndpoints();

const verifier: TokenVerifier = {
  verify(role) {
    const topics = { "doc:*": role === "writer" ? ["join", "push"] : ["join"] };
    return { ok: true, token: { subject: "ada", issuedAtS: Date.now() / 1_000, claims: { topics } } };
  },
};

it("an edit that the token does not allow is saved once a new token does, without another edit", async () => {
  speedUpTime(5);
  catchWarnings();
  const notes = withDocument(channel().join(() => ({ canWrite: true })));
  const app = socket({ auth: { verifier, permissions: "topics" } }).channel("doc:*", notes);
  const { endpoint, port } = await start({ sockets: { "/socket": app } });

  let role = "reader";
  const client = connect(`ws://127.0.0.1:${port}/socket`, { token: () => role });
  const provider = documentProvider(client, "doc:1");
  onTestFinished(() => client.disconnect());
  onTestFinished(() => provider.destroy());
  await saved(provider);

  provider.doc.getText().insert(0, "text");
  await expect(provider.whenSaved()).rejects.toMatchObject({ code: "unauthorized" });

  role = "writer";
  await client.renewToken();
  await saved(provider);
  expect((await readDocument(endpoint.room("doc:1")))?.getText().toString()).toBe("text");
});
