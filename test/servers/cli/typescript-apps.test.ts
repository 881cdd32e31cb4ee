/** TypeScript applications in projects with tsx. `npm run test:versions` runs them on each version of Node. */
import { expect, test } from "vitest";
import { UserProject } from "../../support/package/user-project.js";

const runsTypeScript = Boolean(Reflect.get(process.features, "typescript"));

/** `lines` define `text`, with which the server answers. */
const server = (lines: string, start = "main();") => `
import { createEndpoint } from "simurgh";
${lines}
async function main(): Promise<void> {
  await createEndpoint({ sockets: {}, http: async (_request, response) => response.end(await text) }).listen(0);
}
${start}`;

const projectWith = (type: string | undefined, source: string) =>
  new UserProject(
    {
      "package.json": JSON.stringify({ type }),
      "text.ts": 'export const text: string = "hello";',
      "server.ts": source,
    },
    ["tsx"],
  );

test.each([
  ["an import that ends in .js", "module", 'import { text } from "./text.js";'],
  ["a later import that ends in .js", "module", 'const { text } = await import("./text.js");'],
  ["import in CommonJS", "commonjs", 'import { text } from "./text";'],
  ["an import without an ending", undefined, 'import { text } from "./text";'],
  ["an enum", undefined, 'enum Word { hello = "hello" } const text = Word.hello;'],
])("an application starts with %s, if the type of its package is %s", async (_what, type, lines) => {
  const { untilAnswer } = await projectWith(type, server(lines)).serve(["node", "server.ts"]);

  await untilAnswer("hello");
});

test("simurgh schema describes an application that tsx compiles to CommonJS", async () => {
  const program = projectWith("commonjs", server('const text = "";')).start(["schema", "server.ts"]);

  expect((await program.ended).code, program.stderr).toBe(0);
});

test("top-level await in a package without a type runs once if Node supports it, or else names the fix", async () => {
  const source = server('import { text } from "./text.ts"; console.log("loaded");', "await main();");
  const { program, untilAnswer } = await projectWith(undefined, source).serve(["node", "server.ts"]);

  if (runsTypeScript) {
    await untilAnswer("hello");
    expect(program.stdout.match(/^loaded$/gm)).toHaveLength(1);
  } else {
    await program.ended;
    expect(program.stderr).toContain("npm pkg set type=module");
  }
});
