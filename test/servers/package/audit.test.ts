import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { auditPackages } from "../../../scripts/lib/audit.mjs";

/** Runs the audit of `npm run test:all` with a registry that sends the given response. */
async function auditWith(answer: RequestListener) {
  const server = createServer((request, response) => {
    request.resume();
    request.on("end", () => answer(request, response));
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  // A TCP server has an AddressInfo.
  const { port } = server.address() as AddressInfo;
  return auditPackages({ ...process.env, npm_config_registry: `http://127.0.0.1:${port}` });
}

const advisory = {
  id: 1,
  title: "A frame ends the process",
  url: "https://example.org/1",
  severity: "high",
  vulnerable_versions: "*",
};

test("the audit succeeds if the registry has no advisory", async () => {
  expect(await auditWith((_request, response) => response.end("{}"))).toEqual({ ok: true, output: "" });
});

test("the audit fails with the package, severity, title and link of an advisory", async () => {
  const { ok, output } = await auditWith((request, response) => {
    if (request.method === "POST") response.end(JSON.stringify({ ws: [advisory] }));
    else response.writeHead(404).end("{}");
  });
  expect(ok).toBe(false);
  expect(output.split("\n")).toContain("ws: high: A frame ends the process, https://example.org/1");
});

test("the audit is skipped with the reason if the registry does not support audits", async () => {
  const { ok, skipped } = await auditWith((_request, response) => response.writeHead(405).end());
  expect(ok).toBe(true);
  expect(skipped).toMatch(/^405 Method Not Allowed - POST http:/);
});
