import { expect, test } from "vitest";
import { fixture, startProgram } from "../../support/program.js";

interface Span {
  readonly name: string;
  readonly traceId: string;
  readonly parent?: string;
  readonly id: string;
  readonly hasFailed: boolean;
}

test("OpenTelemetry receives a span for each callback, with the span of the client as its parent", async () => {
  const program = startProgram(process.execPath, [fixture("traced-server.mjs")]);
  const { replies, spans } = JSON.parse(await program.line("{")) as { replies: unknown; spans: Span[] };
  expect(replies).toEqual([{}, { active: true }]);
  const span = (name: string) => spans.find((one) => one.name === name);
  const said = span("handler room:* say");
  expect(span("connect /socket")?.parent).toBeUndefined();
  expect(span("join room:*")).toMatchObject({ traceId: "a".repeat(32), parent: "a".repeat(16) });
  expect(said).toMatchObject({ traceId: "b".repeat(32), parent: "b".repeat(16), hasFailed: false });
  expect(span("broadcast said")).toMatchObject({ traceId: "b".repeat(32), parent: said?.id });
  expect(span("handler room:* fail")?.hasFailed).toBe(true);
});
