import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { createProject, install, root, runIn } from "../../support/package/installed-package.js";
import { readText } from "../../tidy/repository.js";

const tsc = join(root, "node_modules", ".bin", "tsc");

const server = `
import { channel, createEndpoint, error, presence, reply, socket, stop } from "simurgh";
import { postgres } from "simurgh/postgres";
import { z } from "zod";
export const outbox = postgres();
export const people = presence<{ color: string }>();
export const room = channel<{ said: { body: string; at: Date } }, { name: string }>()
  .join(z.object({ color: z.string().default("grey") }), (ch, { color }) =>
    ch.topic === "room:secret" ? error({ reason: "unauthorized" }) : { you: ch.assigns.name, color },
  )
  .on("say", z.object({ body: z.string() }), (ch, { body }) => ch.broadcast("said", { body, at: new Date() }))
  .on("double", z.object({ n: z.number() }), async (_ch, { n }) => ({ n: n * 2 }))
  .on("busy", () => reply("busy"))
  .on("end", () => stop("normal", { done: true }));
export const app = socket({ connect: () => ({ name: "Ada" }) }).channel("room:*", room);
export const endpoint = createEndpoint({ sockets: { "/socket": app }, presence: people });
`;

const client = `
import { connect, presenceList } from "simurgh/client";
import { useChannel } from "simurgh/react";
import type { app } from "./server.js";
export const client = connect<typeof app>("/socket");
export const lobby = client.channel("room:lobby");
export const people = presenceList(lobby);
export const four: Promise<{ n: number }> = lobby.push("double", { n: 2 });
export const useLobby = () => useChannel(client, "room:lobby");
export const usePush = () => useLobby().push;
// @ts-expect-error: the event is misspelt
lobby.push("duoble", { n: 2 });
`;

/** It imports no other entry. */
const hooks = `
import { useChannel, useClient, useEventList } from "simurgh/react";
interface App {
  lobby: { state: { n: number }; on: { said: { body: string } }; push: { add(payload: { n: number }): void } };
}
export function useLobby() {
  const client = useClient<App>("/socket");
  const lobby = useChannel(client, "lobby");
  return { client, state: lobby.state, push: lobby.push, said: useEventList(lobby, "said") };
}
`;

/** Without `skipLibCheck`, so that the declarations of the package are checked, too. */
const strict = { strict: true, target: "es2023", lib: ["es2023", "dom"], declaration: true, outDir: "out" };
const node = { module: "nodenext", types: ["node"] };
const bundler = { module: "esnext", moduleResolution: "bundler" };

/** The options in the templates of Vite, without the types of Node. */
const vite = {
  ...bundler,
  types: [],
  jsx: "react-jsx",
  skipLibCheck: true,
  verbatimModuleSyntax: true,
  erasableSyntaxOnly: true,
  noUnusedLocals: true,
  declaration: false,
  noEmit: true,
};

const packages = ["zod", "@types/node", "@types/react"];

describe("the types of the package", () => {
  const folders: string[] = [];
  afterEach(() => {
    for (const folder of folders.splice(0)) rmSync(folder, { recursive: true });
  });

  async function compile(files: Record<string, string>, options: object, layout: "npm" | "pnpm" = "npm") {
    const folder = createProject();
    folders.push(folder);
    install(folder, packages, layout);
    const config = { compilerOptions: { ...strict, ...options }, include: Object.keys(files) };
    writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(config));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    return (await runIn(folder, tsc, ["--extendedDiagnostics"])).stdout;
  }

  it.each([
    ["nodenext", node, "npm"],
    ["Vite", vite, "npm"],
    ["nodenext, installed by pnpm", node, "pnpm"],
  ] as const)("compile in a strict project that exports them: %s", async (_name, options, layout) => {
    expect(await compile({ "server.ts": server, "client.ts": client }, options, layout)).not.toContain(
      "error",
    );
  });

  it("can be named in the declarations of a custom hook", async () => {
    expect(await compile({ "hooks.ts": hooks }, node)).not.toContain("error");
  });

  it("compile in a project that imports only the publisher, and exports its results", async () => {
    const worker = `
import { createPublisher } from "simurgh/publisher";
const publisher = createPublisher({ url: "http://localhost:4000/api", key: "key" });
export const read = () => publisher.history("room:lobby");
export const lobby = publisher.room("room:lobby");
export const state = () => lobby.state();
export const vote = () => lobby.call("vote");
`;
    expect(await compile({ "worker.ts": worker }, node)).not.toContain("error");
  });

  it("compile in a JavaScript project, and report a misspelt method", async () => {
    const script = `
import { channel, createEndpoint, socket } from "simurgh";
/** @type {import("simurgh").Channel<{ said: object }, {}>} */
const typed = channel();
export const room = typed.join(() => {}).on("say", (ch, payload) => ch.broadcast("said", { payload }));
export const app = socket().channel("room:*", room);
export const endpoint = createEndpoint({ sockets: { "/socket": app } });
`;
    const options = { ...node, allowJs: true, checkJs: true };
    const misspelt = script.replace("ch.broadcast", "ch.braodcast");
    const output = await compile({ "server.js": script, "misspelt.js": misspelt }, options);
    expect(output.match(/^.*error.*$/gm)).toEqual([expect.stringMatching(/^misspelt.js.*braodcast/)]);
  });

  const room = "channel().state(() => ({}))";
  const asyncError = "is not assignable to type 'SynchronousResult'";

  it.each([
    ["an async action", `${room}.action("save", async () => {})`, asyncError],
    ["an async action with a schema", `${room}.action("save", z.object({}), async () => {})`, asyncError],
    ["an async timer", `${room}.timer("save", async () => {})`, asyncError],
    [
      "an undeclared event",
      'channel().on("say", (ch) => ch.broadcast("said", {}))',
      "is not assignable to parameter of type 'never'",
    ],
    [
      "assigns as the first type argument",
      "channel<{ name: string }>()",
      "does not satisfy the constraint 'EventsFirstThenAssigns",
    ],
    [
      "assigns that look like events",
      "channel<{ user: { id: string } }>().join((ch) => ch.assigns.user)",
      "does not exist on type 'Readonly<Record<never, never>>'",
    ],
  ])("report %s with a message that Troubleshooting lists", async (_mistake, code, message) => {
    const text = `import { channel } from "simurgh"; import { z } from "zod"; ${code};`;

    expect(await compile({ "mistake.ts": text }, { ...node, skipLibCheck: true })).toContain(message);
    expect(readText("docs/troubleshooting.md")).toContain(message);
  });

  it("compile in generic wrappers that are exported", async () => {
    const wrappers = `
import { type Channel, type ChannelContext, channel, type EventMap, type HandlerResult } from "simurgh";
export const open = <Sends extends EventMap<Sends>>() => channel<Sends>().join();
declare const traced: <Sends extends EventMap<Sends>, Assigns extends object>() => Channel<Sends, Assigns>;
export const replacement: typeof channel = traced;
export const withAction = <Result extends HandlerResult>(run: () => Result) => ${room}.action("run", run);
export const { action } = ${room};
export const recorder = <Sends>(sent: Set<keyof Sends>): ChannelContext<object, Sends>["broadcast"] => (event) => sent.add(event);
`;
    expect(await compile({ "wrappers.ts": wrappers }, node)).not.toContain("error");
  });

  it("need less than 350,000 type instantiations for 100 channels of 10 events", async () => {
    const handler = `.on("NAME", schema, (ch, { n }) => { ch.broadcast("sent", { n }); return { n }; })`;
    const events = Array.from({ length: 10 }, (_, i) => handler.replace("NAME", `e${i}`)).join("\n");
    const names = Array.from({ length: 100 }, (_, i) => `c${i}`);
    const channels = names.map(
      (name) => `const ${name} = channel<{ sent: { n: number } }>().join(() => {})${events};`,
    );
    const many = `import { channel, createEndpoint, socket } from "simurgh";
import { connect } from "simurgh/client";
import { z } from "zod";
const schema = z.object({ n: z.number() });
${channels.join("\n")}
const app = socket()${names.map((name) => `.channel("${name}:*", ${name})`).join("\n")};
createEndpoint({ sockets: { "/socket": app } });
connect<typeof app>("/socket").channel("c99:x").push("e9", { n: 1 });
`;
    const output = await compile({ "many.ts": many }, { ...node, skipLibCheck: true, noEmit: true });
    expect(output).not.toContain("error");
    // The compiler needs about half a second for this number.
    expect(Number(/Instantiations:\s+(\d+)/.exec(output)?.[1])).toBeLessThan(350_000);
  });
});
