import { afterEach, describe, expect, it } from "vitest";
import { channel, createEndpoint, type Endpoint, socket } from "../../src/index.js";
import { silentLogger } from "../../src/system/logger.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { ask } from "../support/http.js";
import { RawWebSocket } from "../support/transports/raw-websocket.js";

const users = socket();
const sockets = {
  "/socket": users.channel(
    "*",
    channel<AnyEvents>().join(() => {}),
  ),
};
const host = "127.0.0.1";

const toFree: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const free of toFree.splice(0).reverse()) await free();
});

async function start(): Promise<{ endpoint: Endpoint; port: number }> {
  const endpoint = createEndpoint({
    name: "n1@test",
    sockets,
    logger: silentLogger,
    trustedProxies: ["127.0.0.0/8"],
    limits: { socketsPerAddressMax: 1 },
  });
  const { port } = await endpoint.listen({ host, port: 0 });
  toFree.push(() => endpoint.stop());
  return { endpoint, port };
}

describe("/health and /ready", () => {
  it.each(["x-forwarded-for", "x-real-ip", "forwarded", "via"])(
    "respond only with ok to a request with the header %s",
    async (name) => {
      const { port } = await start();
      for (const path of ["/health", "/ready"]) {
        const { status, body } = await ask(port, path, { headers: { [name]: "203.0.113.7" } });
        expect([status, body]).toEqual([200, "ok\n"]);
      }
      expect(JSON.parse((await ask(port, "/health")).body)).toMatchObject({ node: "n1@test" });
    },
  );
});

describe("/metrics", () => {
  it("exists on the health port, and not on the port for clients", async () => {
    const endpoint = createEndpoint({ sockets, logger: silentLogger });
    toFree.push(() => endpoint.stop());
    const { port, healthPort = 0 } = await endpoint.listen({ host, port: 0, healthPort: 0 });
    expect((await ask(healthPort, "/metrics")).status).toBe(200);
    expect((await ask(port, "/metrics")).status).toBe(404);
  });
});

describe("x-forwarded-for", () => {
  /** Opens two sockets with the same forwarded address. Returns the error of the second one. */
  const connectTwice = async (port: number) => {
    const headers = { "x-forwarded-for": "203.0.113.7" };
    const open = () => RawWebSocket.open(port, "/socket/websocket?vsn=2.0.0", headers);
    const first = await open();
    const second = await open().then(
      (socket) => void socket.destroy(),
      (error: unknown) => String(error),
    );
    first.destroy();
    return second;
  };

  it("is the client's address if a trusted proxy sends it", async () => {
    expect(await connectTwice((await start()).port)).toContain("429");
  });
});
