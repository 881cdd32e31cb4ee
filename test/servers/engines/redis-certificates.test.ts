import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { createServer } from "node:tls";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { loadEngine } from "../../../src/cli/engine.js";
import { Authority } from "../../support/auth/certificates.js";
import { startEngineNode } from "../../support/engines/engine-node.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

afterEach(() => void vi.unstubAllEnvs());

const openssl = requireServer("openssl");

describe.skipIf(openssl.missing)("a Redis server with a certificate of an unknown authority", () => {
  /** Starts a node for a server that speaks TLS, and refuses each login. */
  async function connectByName() {
    const authority = new Authority(openssl.path);
    onTestFinished(() => authority.dispose());

    const names: unknown[] = [];
    const server = createServer(authority.issue("DNS:localhost"), (socket) => {
      names.push(socket.servername);
      socket.on("error", () => socket.destroy());
      socket.once("data", () => socket.end("-WRONGPASS invalid password\r\n".repeat(8)));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());

    const create = await loadEngine("redis");
    const engine = create(`rediss://localhost:${(server.address() as AddressInfo).port}`, {});
    return { names, error: await startEngineNode("a@test", engine).catch(String) };
  }

  test("is refused with the settings that help", async () => {
    const { error } = await connectByName();

    expect(error).toMatch(/NODE_EXTRA_CA_CERTS.*SIMURGH_REDIS_VERIFY=false/);
  });

  test("is accepted with SIMURGH_REDIS_VERIFY=false, and gets its name for TLS", async () => {
    vi.stubEnv("SIMURGH_REDIS_VERIFY", "false");

    const { names, error } = await connectByName();

    expect(error).toContain("WRONGPASS");
    expect(await until(() => names.length > 0 && names, "the server has a client")).toEqual(["localhost"]);
  });
});
