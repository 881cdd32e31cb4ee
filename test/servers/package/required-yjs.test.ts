import { expect, test } from "vitest";
import { runIn } from "../../support/package/installed-package.js";
import { UserProject } from "../../support/package/user-project.js";

test.each(['Promise.resolve(require("yjs"))', 'import("yjs")'])(
  "a CommonJS program with %s has one copy of Yjs, on the server and in a provider",
  async (loading) => {
    const program = `
    const { channel, createEndpoint, socket } = require("simurgh");
    const { connect } = require("simurgh/client");
    const { editDocument, withDocument } = require("simurgh/yjs");
    const { documentProvider } = require("simurgh/yjs-client");

    ${loading}.then(async (Y) => {
      function load() {
        const doc = new Y.Doc();
        doc.getArray().push([new Y.Text("loaded")]);
        return doc;
      }
      const notes = withDocument(channel().join(() => ({ canWrite: true })), { load });
      const logger = { debug() {}, info() {}, warn() {}, error: console.error };
      const endpoint = createEndpoint({ sockets: { "/socket": socket().channel("doc", notes) }, logger });

      const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
      await editDocument(endpoint.room("doc"), (doc) => doc.getArray().push([new Y.Text("edited")]));

      const provider = documentProvider(connect("ws://127.0.0.1:" + port + "/socket"), "doc");
      provider.once("synced", () => {
        console.log(provider.doc instanceof Y.Doc, provider.doc.getArray().toJSON().join());
        process.exit();
      });
    });`;
    const { folder } = new UserProject({ "app.cjs": program }, ["yjs", "y-protocols"]);

    expect(await runIn(folder, process.execPath, ["app.cjs"])).toMatchObject({
      stdout: "true loaded,edited\n",
      stderr: "",
    });
  },
);
