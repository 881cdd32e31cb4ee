import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../src/client-node.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { collect, disconnect, joinTopic, phoenixVariants } from "../support/clients/phoenix-clients.js";
import { type Answer, ask } from "../support/http.js";
import { pollRoutes } from "../support/transports/poll-room.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const serve = () =>
  start({ sockets: { "/socket": { socket: pollRoutes, longpoll: true, checkOrigin: false } } });

/** Starts a proxy without WebSockets. It repeats a poll for as long as `isLost` says so of the answer. */
async function startProxy(port: number, isLost: (answer: Answer) => boolean): Promise<number> {
  const proxy = createServer(async (request, response) => {
    const { method = "GET", url, headers } = request;
    const options = { method, body: await buffer(request), headers: headers as Record<string, string> };

    try {
      let answer = await ask(port, url, options);
      while (method === "GET" && isLost(answer)) answer = await ask(port, url, options);
      response.writeHead(answer.status, answer.headers).end(answer.body);
    } catch {
      // The endpoint has stopped.
      response.destroy();
    }
  });
  proxy.on("upgrade", (_request, socket) => socket.destroy());
  onTestFinished(() => {
    proxy.close();
    proxy.closeAllConnections();
  });

  await once(proxy.listen(0, "127.0.0.1"), "listening");
  return (proxy.address() as AddressInfo).port;
}

/** Loses the first answer with messages, and the answers to the repeated polls, `count` in all. */
function losingFirstAnswers(count: number) {
  const losses = { left: count, isLost };

  function isLost({ body }: Answer): boolean {
    const opensSession = JSON.parse(body).status === 410;
    if (opensSession || losses.left === 0) return false;
    losses.left--;
    return true;
  }

  return losses;
}

describe.each(phoenixVariants.filter(({ transport }) => transport === "longpoll"))("$name", (variant) => {
  it.each([1, 3])("joins at once although a proxy loses %i answers to its first poll", async (count) => {
    const { port, endpoint } = await serve();
    const losses = losingFirstAnswers(count);
    const socket = variant.connect(await startProxy(port, losses.isLost));
    onTestFinished(() => disconnect(socket));

    const news = collect(await joinTopic(socket, "room:1"), "news");
    endpoint.broadcast("room:1", "news", { n: 1 });
    await until(() => news.length > 0, "the broadcast arrives");

    expect(news).toEqual([{ n: 1 }]);
    expect(losses.left).toBe(0);
    expect(endpoint.stats()).toMatchObject({ connects_total: 1, joins_total: 1 });
  });

  it("joins again if its session ends between two polls", async () => {
    const { port, endpoint } = await serve();
    const endSessionAfterNews = ({ body }: Answer) => {
      if (body.includes("news")) endpoint.disconnect("u1");
      return false;
    };
    const socket = variant.connect(await startProxy(port, endSessionAfterNews), { params: { id: "u1" } });
    onTestFinished(() => disconnect(socket));
    await joinTopic(socket, "room:1");

    endpoint.broadcast("room:1", "news", {});

    await until(() => endpoint.stats().joins_total === 2, "the client has joined again", 10_000);
    expect(endpoint.stats().channels).toBe(1);
  });
});

describe("simurgh/client over long poll", () => {
  it("joins at once although a proxy loses the answer to its first poll", async () => {
    const { port, endpoint } = await serve();
    const losses = losingFirstAnswers(1);
    const proxyPort = await startProxy(port, losses.isLost);
    const client = connect(`ws://127.0.0.1:${proxyPort}/socket`, { longPollFallbackMs: 1_000 });
    onTestFinished(() => client.disconnect());

    await client.channel("room:1").join();

    expect(losses.left).toBe(0);
    expect(endpoint.stats()).toMatchObject({ connects_total: 1, joins_total: 1 });
  });
});
