import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { expect, it } from "vitest";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** What a page imports, minified. It is not gzipped, because that size depends on the zlib of each build of Node. */
async function bundle(path: string, imported = "*") {
  const { outputFiles, metafile } = await build({
    stdin: { contents: `export ${imported} from "./${path}";`, resolveDir: root },
    absWorkingDir: root,
    bundle: true,
    minify: true,
    format: "esm",
    external: ["react"],
    write: false,
    metafile: true,
  });
  const inputs = Object.keys(metafile.inputs).filter((input) => input !== "<stdin>");
  return { bytes: outputFiles[0]?.contents.length ?? Number.NaN, text: outputFiles[0]?.text, inputs };
}

/** The browser build of `socket.io-client`, which the server's package contains. */
const socketIo = "node_modules/socket.io/client-dist/socket.io.esm.min.js";

it("simurgh/client without cursors is at most 65 % larger than the client of Socket.IO", async () => {
  const withoutCursors = "{ connect, ChannelError, presenceList }";
  const [ours, theirs] = await Promise.all([bundle("src/client.ts", withoutCursors), bundle(socketIo)]);
  expect(ours.bytes).toBeLessThan(theirs.bytes * 1.65);
});

it("a page bundles the code for keep only if it imports indexedDb", async () => {
  expect((await bundle("src/client.ts", "{ indexedDb }")).text).toContain("kept for later");
  expect((await bundle("src/client.ts", "{ connect }")).text).not.toMatch(/kept for later|indexedDB/);
  expect((await bundle("src/react.ts")).text).not.toMatch(/kept for later|indexedDB/);
});

it.each([
  ["client", "{ connect, presenceList }"],
  ["react", "{ useClient, useChannel, usePresence }"],
])("a page with simurgh/%s bundles the code for cursors only if it imports it", async (entry, imported) => {
  expect((await bundle(`src/${entry}.ts`)).text).toContain("phx_others");
  expect((await bundle(`src/${entry}.ts`, imported)).text).not.toContain("phx_others");
});

/** The client itself, and what it shares with the server. */
const clientCode = /^src\/(client|react|shared|channels\/protocol|rooms\/state|limits\/token-bucket)\b/;

it.each(["client", "react"])(
  "simurgh/%s contains no code of the server or of other packages",
  async (entry) => {
    const { inputs } = await bundle(`src/${entry}.ts`);
    expect(inputs).toContain(`src/${entry}.ts`);
    expect(inputs.filter((path) => !clientCode.test(path))).toEqual([]);
  },
);
