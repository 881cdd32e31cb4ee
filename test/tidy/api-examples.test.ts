/** `test/servers/manual/code-blocks.test.ts` compiles the examples. This checks that none is missing. */
import { join } from "node:path";
import { expect, it } from "vitest";
import { readExamples, withExamples } from "../../scripts/lib/doc-examples.mjs";
import { listFiles, readText, root } from "./repository.js";
import { sourceFile } from "./source-file.js";

/** The interfaces whose methods applications call, by file. */
const interfaces = {
  "src/endpoint/endpoint-types.ts": ["Endpoint"],
  "src/auth/phoenix-token/phoenix-token.ts": ["PhoenixToken"],
  "src/publisher/publisher.ts": ["Publisher"],
  "src/presence/presence-types.ts": ["Presence", "PresenceReader"],
  "src/channels/channel-definition.ts": ["Channel"],
  "src/channels/channel-types.ts": ["ChannelContext", "SocketRef"],
  "src/rooms/room-types.ts": ["Room", "Task", "ActionCaller", "RoomHandle"],
  "src/sockets/socket-definition.ts": ["Socket"],
};

/** The methods of an interface by name, each with the comments of its overloads. */
function methodComments(path: string, name: string): Map<string, string> {
  const { program, text } = sourceFile(path, readText(path));
  const methods = new Map<string, string>();

  for (const statement of program.body) {
    const declaration = statement.type === "ExportNamedDeclaration" ? statement.declaration : undefined;
    if (declaration?.type !== "TSInterfaceDeclaration" || declaration.id.name !== name) continue;

    let previousEnd = declaration.body.start;
    for (const member of declaration.body.body) {
      if (member.type === "TSMethodSignature" && member.key.type === "Identifier") {
        const earlier = methods.get(member.key.name) ?? "";
        methods.set(member.key.name, earlier + text.slice(previousEnd, member.start));
      }
      previousEnd = member.end;
    }
  }
  return methods;
}

const cases = Object.entries(interfaces).flatMap(([path, names]) => names.map((name) => ({ path, name })));

it.each(cases)("each method of $name has an example", ({ path, name }) => {
  const methods = [...methodComments(path, name)];
  const withoutExample = methods.filter(([, comments]) => !comments.includes("@example"));

  expect(methods).not.toEqual([]);
  expect(withoutExample.map(([method]) => method)).toEqual([]);
});

const { entryPoints }: { entryPoints: string[] } = JSON.parse(readText("docs/typedoc.json"));

const entries = await Promise.all(
  entryPoints.map(
    async (path): Promise<[string, Record<string, unknown>]> => [
      path,
      await import(join(root, "docs", path)),
    ],
  ),
);

const sources = listFiles("src/").map(readText).join("\n");
const afterExample = /@example\n(?: \*(?: .*)?\n)+ \*\/\nexport (?:async function|function|const) (\w+)/g;
const withExample = [...sources.matchAll(afterExample)].map(([, name]) => name);

it.each(entries)("each function of %s has an example", (_path, entry) => {
  const functions = Object.keys(entry).filter(
    (name) => typeof entry[name] === "function" && /^[a-z]/.test(name),
  );

  expect(functions).not.toEqual([]);
  expect(functions.filter((name) => !withExample.includes(name))).toEqual([]);
});

it("pages repeat the current examples; if not, run node scripts/copy-examples.mjs", () => {
  const examples = readExamples();
  const pages = listFiles("docs/").filter(
    (path) => path.endsWith(".md") && readText(path).includes("```ts example="),
  );

  expect(pages).not.toEqual([]);
  for (const page of pages) expect(readText(page), page).toBe(withExamples(readText(page), examples));
});
