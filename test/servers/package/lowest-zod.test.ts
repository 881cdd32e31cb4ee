/** Before 4.7, Zod drops the promise of an asynchronous check. If that rejects, the process ends. */

import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { npmPackage } from "../../../scripts/lib/npm-package.mjs";
import { runIn } from "../../support/package/installed-package.js";
import { UserProject } from "../../support/package/user-project.js";
import { listFiles, readText } from "../../tidy/repository.js";

const range: string = JSON.parse(readText("create-simurgh/template/package.json")).dependencies.zod;

/** Each schema has a check that rejects, as one does whose database is down. */
const schemas = {
  refine: "text.refine(fail)",
  superRefine: "text.superRefine(fail)",
  custom: "z.custom(fail)",
  transform: "text.transform(fail)",
  preprocess: "z.preprocess(fail, text)",
  "after a slow check": "text.refine(() => setTimeout(5, true)).refine(fail)",
  "in a union": "z.union([text.refine(fail), text])",
};

const program = `
import { setTimeout } from "node:timers/promises";
import { channel, createEndpoint, socket } from "simurgh";
import { connect } from "simurgh/client";
import { z } from "zod";

const text = z.string();
const fail = async () => { throw new Error("the database is down"); };
const schemas = { ${Object.entries(schemas).map(([name, code]) => `"${name}": z.object({ text: ${code} })`)} };

let route = channel().join();
for (const [name, schema] of Object.entries(schemas)) route = route.on(name, schema, () => {});

const endpoint = createEndpoint({
  sockets: { "/socket": socket().channel("form:*", route) },
  logger: { debug() {}, info() {}, warn() {}, error() {} },
  onError: (error, { event }) => console.log(event + ": " + error.message),
});
const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
const client = connect("ws://127.0.0.1:" + port + "/socket");

for (const name of Object.keys(schemas)) {
  const form = client.channel("form:" + name);
  await form.join();
  await Promise.allSettled([form.push(name, { text: "a" })]);
}
client.disconnect();
await endpoint.stop();
`;

test("a node survives a rejected check with the lowest Zod that the template allows", async () => {
  const zod = await npmPackage("zod", range.replace("^", ""));
  if ("reason" in zod) throw new Error(zod.reason);
  const { folder } = new UserProject({ "app.mjs": program });
  symlinkSync(zod.path, join(folder, "node_modules/zod"));

  const { stdout, stderr } = await runIn(folder, process.execPath, ["app.mjs"]);

  expect(stdout.trim().split("\n"), stderr).toEqual(
    Object.keys(schemas).map((name) => `${name}: the database is down`),
  );
});

test("the examples and the manual's commands require the same Zod as the template", () => {
  const isCurrent = (path: string): boolean => !/^(test\/released\/|CHANGELOG)/.test(path);
  const mentions = listFiles()
    .filter((path) => /(package\.json|\.md)$/.test(path) && isCurrent(path))
    .flatMap((path) =>
      Array.from(
        readText(path).matchAll(/"zod": "(.*)"|npm install .*\bzod\b(?:@([^" ]+))?/g),
        ([, listed, installed]) => ({
          path,
          range: listed ?? installed,
        }),
      ),
    );

  expect(mentions.map(({ path }) => path)).toContain("docs/install.md");
  expect(mentions.filter((mention) => mention.range !== range)).toEqual([]);
});
