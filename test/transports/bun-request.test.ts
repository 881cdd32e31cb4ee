import { expect, test, vi } from "vitest";
import { BunRequest } from "../../src/transports/bun/request.js";

test.each([
  ["GET", [0]],
  ["POST", []],
])("only a request without a body disables Bun's idle timeout: %s", (method, timeouts) => {
  const request = new Request("http://localhost/socket/longpoll", { method });
  // Bun adds this method to headers.
  Object.assign(request.headers, { toJSON: () => ({}) });
  const timeout = vi.fn((_request: Request, _seconds: number) => {});
  const pending = { pendingRequests: 0, pendingWebSockets: 0 };
  const listener = {
    port: 1,
    ...pending,
    requestIP: () => null,
    timeout,
    upgrade: () => false,
    stop: async () => {},
  };
  new BunRequest(request, listener, new Map());
  expect(timeout.mock.calls.map(([, seconds]) => seconds)).toEqual(timeouts);
});
