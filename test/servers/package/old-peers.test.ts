/** Projects that have an older version of an optional peer, for purposes of their own. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { runIn } from "../../support/package/installed-package.js";
import { UserProject } from "../../support/package/user-project.js";

const secret = "a secret of at least thirty-two bytes";

test.each([
  ["jose", "jwt", `jwt({ secret: "${secret}" }).start()`],
  [
    "redis",
    "redis",
    'createEndpoint({ sockets: {}, pubsub: redis({ url: "redis://127.0.0.1:1" }) }).start()',
  ],
  ["yjs", "withDocument", "withDocument(channel().join(() => ({ canWrite: true })))"],
])("a feature says that %s is too old, if that lacks what it needs", async (name, imported, use) => {
  const { folder } = new UserProject({
    [join("node_modules", name, "package.json")]: JSON.stringify({ name, type: "module", main: "main.js" }),
    [join("node_modules", name, "main.js")]: "export const old = true;",
    "app.mjs": `
        import { channel, createEndpoint } from "simurgh";
        import { ${imported} } from "simurgh/${name === "jose" ? "jwt" : name}";
        try { await ${use}; } catch ({ message }) { console.log(message); }`,
  });

  const { stdout } = await runIn(folder, process.execPath, ["app.mjs"]);
  expect(stdout).toBe(`engine_not_installed: the package ${name} is too old: npm install ${name}@latest\n`);
});
