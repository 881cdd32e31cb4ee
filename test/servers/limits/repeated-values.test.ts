/** One push makes a real node with a small heap put the same value into a thousand places. */
import { describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client-node.js";
import { fixture, startProgram } from "../../support/program.js";
import { until } from "../../support/wait.js";

const values: Record<string, unknown> = {
  "100,000 tags": Array(100_000).fill("a"),
  "a long text": "é".repeat(200_000),
  "20,000 objects": Array(20_000).fill({ a: 1 }),
  "3,900 empty objects": Array(3_900).fill({}),
  "3,900 long numbers": Array(3_900).fill(-1.2345678901234567e-100),
  "a Chinese text": "漢".repeat(29_000),
  "a text of escapes": "\u0001".repeat(30_000),
};

/** The event, and what the node says when it refuses. */
const places = [
  ["state", "room refused a change"],
  ["new state", "room refused a change"],
  ["new cards", "room refused a change"],
  ["part of the state", "room refused a change"],
  ["task", "room refused a change"],
  ["action reply", "room refused a change"],
  ["room broadcast", "room refused a change"],
  ["room broadcasts", "room refused a change"],
  ["view", "view is too large"],
  ["reply", "reply is too large"],
  ["push", "payload is too large"],
  ["broadcast", "payload is too large"],
  ["call", "payload is too large"],
  ["meta", "meta_too_large"],
];

describe.each(places)("%s", (event, refusal) => {
  it("refuses each large value, and the node lives on", async () => {
    const program = startProgram(process.execPath, ["--max-old-space-size=256", fixture("tags-app.mjs")]);
    onTestFinished(async () => {
      program.child.kill("SIGKILL");
      await program.ended;
    });

    let output = "";
    for (const stream of [program.child.stdout, program.child.stderr])
      stream?.on("data", (data) => (output += data));
    const port = (await program.line("listens")).split(" ")[1];

    for (const [name, tags] of Object.entries(values)) {
      const client = connect(`ws://127.0.0.1:${port}/socket`);
      onTestFinished(() => client.disconnect());

      const board = client.channel(`board:${name}`);
      await board.join();
      await board.push("keep", { tags });

      // The inherited name makes an action run several times. A view's client gets no reply, because its channel crashes.
      const outcome = board.push(event, { tags, note: "constructor" }).catch((error) => error.reason);
      if (event !== "view") expect(await outcome).toBe(reasonOf(event));
      else await until(() => board.status === "closed", "the view is refused");

      expect(await client.channel(`board:after ${name}`).join()).toEqual({});
      client.disconnect();
    }

    await until(() => output.includes(refusal), "the node names the cause");
  });
});

function reasonOf(event: string): string | undefined {
  if (["task", "meta"].includes(event)) return undefined;
  if (["reply", "push", "broadcast", "call"].includes(event)) return "channel crashed";
  return /reply|broadcast/.test(event) ? "broadcasts too large" : "state too large";
}
