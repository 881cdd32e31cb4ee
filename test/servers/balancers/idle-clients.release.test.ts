import { Socket } from "phoenix";
import { expect, it, onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { channel, createEndpoint, socket } from "../../../src/index.js";
import { proxies, startProxy } from "../../support/balancer/proxies.js";
import { requireProxy } from "../../support/servers.js";
import { until } from "../../support/wait.js";

it.skipIf(requireProxy("haproxy").missing)(
  "an idle phoenix.js stays connected behind HAProxy with timeouts of 30 s",
  async () => {
    const endpoint = createEndpoint({ sockets: { "/socket": socket().channel("room", channel().join()) } });
    onTestFinished(() => endpoint.stop());
    const node = await endpoint.listen({ port: 0, host: "127.0.0.1" });

    const config = proxies.haproxy.config
      .replaceAll(/timeout (client|server|tunnel) \w+/g, "timeout $1 30s")
      .replaceAll(/:400[12]\b/g, `:${node.port}`);
    const { port, stop } = await startProxy("haproxy", config);
    onTestFinished(stop);

    const seen: string[] = [];
    // A heartbeat that is a little late, as most are. `ws` has the interface of a browser's WebSocket.
    const options = { transport: WebSocket as never, heartbeatIntervalMs: 30_200 };
    const client = new Socket(`ws://127.0.0.1:${port}/socket`, options);
    client.onClose(() => void seen.push("closed"));
    client.onMessage(() => void seen.push("heartbeat answered"));
    client.connect();
    onTestFinished(() => client.disconnect());

    await until(() => seen.length > 0, "the first heartbeat", 60_000);
    expect(seen).toEqual(["heartbeat answered"]);
  },
  120_000,
);
