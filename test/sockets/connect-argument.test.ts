import { createEndpoint, socket } from "simurgh";
import { connect } from "simurgh/testing";
import { expect, it, onTestFinished } from "vitest";

it("the argument of `connect` keeps all its fields when it is copied or written as JSON", async () => {
  const copies: unknown[] = [];
  const users = socket({
    connect(request) {
      copies.push({ ...request, info: { ...request.info } }, JSON.parse(JSON.stringify(request)));
      return {};
    },
  });
  const endpoint = createEndpoint({ sockets: { "/socket": users } });
  onTestFinished(() => endpoint.stop());

  await connect(endpoint, { params: { name: "ada" }, headers: { "x-trace": "7" } });

  const fields = {
    params: { name: "ada" },
    transport: "websocket",
    info: {
      headers: { "x-trace": "7" },
      peer: { port: expect.any(Number) },
      uri: expect.stringContaining("ada"),
    },
  };
  expect(copies).toMatchObject([fields, fields]);
});
