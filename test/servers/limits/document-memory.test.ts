/** One connection to a real node with a small heap. */
import { expect, it, onTestFinished } from "vitest";
import * as Y from "yjs";
import { nextJson, openWire, sendJson } from "../../support/clients/wire-client.js";
import { fixture, startProgram } from "../../support/program.js";

async function start(env = {}) {
  const args = ["--max-old-space-size=256", fixture("documents-app.mjs")];
  const program = startProgram(process.execPath, args, { SIMURGH_MEMORY_MB: "512", ...env });
  onTestFinished(async () => {
    program.child.kill("SIGKILL");
    await program.ended;
  });

  const wire = await openWire(
    Number((await program.line("listens")).split(" ")[1]),
    "/socket/websocket?vsn=2.0.0",
  );
  onTestFinished(() => wire.close());
  let pushes = 0;

  /** Resolves with `ok`, or the reason of the refusal. */
  async function push(topic: string, event: string, payload = {}): Promise<string> {
    await sendJson(wire, ["1", `once:${++pushes}`, topic, event, payload]);

    for (;;) {
      const [, , , name, reply] = (await nextJson(wire)) as unknown[];
      if (name === "phx_reply") return Object(reply).response?.reason ?? Object(reply).status;
    }
  }

  function edit(topic: string, doc: Y.Doc, change: (list: Y.Array<unknown>) => void): Promise<string> {
    const known = Y.encodeStateVector(doc);
    change(doc.getArray());
    return push(topic, "doc_update", {
      update: Buffer.from(Y.encodeStateAsUpdate(doc, known)).toString("base64"),
    });
  }
  return { program, push, edit };
}

/** Each takes 12 KB when it's decoded. */
const addObjects = (count: number) => (list: Y.Array<unknown>) => list.push([Array(count).fill({ 1000: 0 })]);

it("survives ten dense awareness states in each of 40 documents", async () => {
  const { push } = await start();
  const state = { list: Array(10_500).fill({}) };
  const answers = new Set<string>();

  for (let n = 0; n < 40; n++) {
    await push(`doc:${n}`, "phx_join");
    for (let client = 0; client < 10; client++)
      answers.add(
        await push(`doc:${n}`, "doc_awareness", { secret: String(client), client, clock: 1, state }),
      );
  }

  expect([...answers]).toEqual(["ok", "too much presence data on this connection"]);
});

it("refuses an update that would fill the heap", async () => {
  const { push, edit } = await start();
  await push("doc:1", "phx_join");

  expect(await edit("doc:1", new Y.Doc(), addObjects(50_000))).toBe("document too large");
  const embed = ({ doc }: Y.Array<unknown>) =>
    doc?.getText("text").insertEmbed(0, Array(50_000).fill({ 1000: 0 }));
  expect(await edit("doc:1", new Y.Doc(), embed)).toBe("document too large");

  expect(await edit("doc:1", new Y.Doc(), addObjects(1))).toBe("ok");
});

it("refuses edits that add up to too much, until something is deleted", async () => {
  const { push, edit } = await start();
  const first = new Y.Doc();
  const addMaps = (list: Y.Array<unknown>) => list.push(Array.from({ length: 20_000 }, () => new Y.Map()));
  await push("doc:1", "phx_join");

  expect(await edit("doc:1", first, addObjects(7_000))).toBe("ok");
  expect(await edit("doc:1", new Y.Doc(), addMaps)).toBe("document too large");

  expect(await edit("doc:1", first, (list) => list.delete(0))).toBe("ok");
  expect(await edit("doc:1", new Y.Doc(), addMaps)).toBe("ok");
});

it("saves large documents one after the other", async () => {
  const { program, push, edit } = await start({ TEST_SAVE: "2000" });
  const topics = ["doc:1", "doc:2"];

  for (const topic of topics) {
    await push(topic, "phx_join");
    expect(await edit(topic, new Y.Doc(), addObjects(4_000))).toBe("ok");
  }

  for (const topic of topics) expect(await program.line(`saves ${topic}`)).toContain("among 1");
});
