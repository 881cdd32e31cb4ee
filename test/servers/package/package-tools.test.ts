import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { npmPackage } from "../../../scripts/lib/npm-package.mjs";
import { createProject, installArchive, pack, root, runIn } from "../../support/package/installed-package.js";
import { releaseTest } from "../../support/rounds.js";

const browserEntries = ["client", "bindings", "react", "vue", "svelte", "ai-client", "yjs-client"];
const program = (name: string) => join(root, "node_modules", ".bin", name);

// The quick part of `npm run test:frameworks`.
describe("the packed package", () => {
  const folder = createProject();
  let archive = "";
  let files: readonly string[] = [];
  beforeAll(async () => {
    ({ archive, files } = await pack(folder));
    await installArchive(folder, archive, ["react", "vue", "svelte", "yjs", "y-protocols"]);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  const runScript = (script: string, ...flags: string[]) =>
    runIn(folder, process.execPath, [...flags, "-e", script]);

  it("passes publint", async () => {
    const { code, stdout } = await runIn(folder, program("publint"), ["run", archive, "--strict"]);
    expect(code, stdout).toBe(0);
  });

  releaseTest("passes attw", async () => {
    const { code, stdout } = await runIn(folder, program("attw"), [
      archive,
      "--no-definitely-typed",
      "--format",
      "ascii",
      // One entry of each shape. publint reads all of them, and is much faster.
      ...["--entrypoints", ".", "./client", "./testing", "./package.json"],
    ]);
    expect(code, stdout).toBe(0);
  });

  releaseTest("builds with Vite 7, whose resolver differs from that of Vite 8", async () => {
    const vite = await npmPackage("vite", "7");
    if ("reason" in vite) throw new Error(vite.reason);
    const imports = browserEntries.map(
      (name, index) => `import * as entry${index} from "simurgh/${name}"; console.log(entry${index});`,
    );
    writeFileSync(join(folder, "index.html"), `<script type="module">${imports.join("\n")}</script>`);

    const { code, stderr } = await runIn(folder, process.execPath, [
      join(vite.path, "bin/vite.js"),
      "build",
      "--minify",
      "false",
    ]);
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  });

  it("has a file for each entry of pages, for bundlers that ignore `exports`", () => {
    expect(files).toEqual(expect.arrayContaining(browserEntries.map((name) => `${name}.js`)));
  });

  it("runs simurgh/testing where `require` cannot load ES modules, as in Jest", async () => {
    const script = `const { channel, createEndpoint, socket } = require("simurgh");
      const { connect } = require("simurgh/testing");
      const app = socket().channel("room", channel().join(() => ({ hello: true })));
      const endpoint = createEndpoint({ sockets: { "/socket": app } });
      connect(endpoint).then((client) => client.channel("room").join()).then(console.log).then(() => endpoint.stop());`;

    const { stdout, stderr } = await runScript(script, "--no-experimental-require-module");
    expect(stdout, stderr).toBe("{ hello: true }\n");
  });

  it("is the same module for `require` and `import` in Node", async () => {
    const script = `for (const name of ["simurgh", "simurgh/client"]) {
        import(name).then((imported) => console.log(Object.entries(imported).every(([key, value]) => require(name)[key] === value)));
      }`;
    expect((await runScript(script)).stdout).toBe("true\ntrue\n");
  });
});
