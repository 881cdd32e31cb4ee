import { once } from "node:events";
import { createServer } from "node:https";
import { expect, it, onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { channel, createEndpoint, socket } from "../../../src/index.js";
import { silentLogger } from "../../../src/system/logger.js";
import { Authority } from "../../support/auth/certificates.js";
import { freePort, nextMessage } from "../../support/http.js";
import { requireServer } from "../../support/servers.js";

const openssl = requireServer("openssl");

it.skipIf(openssl.missing)("an endpoint attached to an HTTPS server accepts wss connections", async () => {
  const authority = new Authority(openssl.path);
  onTestFinished(() => authority.dispose());

  const room = channel()
    .join(() => {})
    .on("ping", (_ch, payload) => payload);
  const endpoint = createEndpoint({
    sockets: { "/socket": socket().channel("room:*", room) },
    logger: silentLogger,
  });
  const server = createServer(authority.issue("IP:127.0.0.1"));
  await endpoint.attach(server);
  const port = await freePort();
  await once(server.listen(port, "127.0.0.1"), "listening");
  onTestFinished(async () => {
    await endpoint.stop();
    server.close();
  });

  const client = new WebSocket(`wss://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`, { ca: authority.ca });
  await once(client, "open");
  client.send('["1","1","room:1","phx_join",{}]');
  await nextMessage(client);
  client.send('["1","2","room:1","ping",{"x":1}]');
  expect(JSON.parse(String(await nextMessage(client)))[4]).toEqual({ status: "ok", response: { x: 1 } });
});
