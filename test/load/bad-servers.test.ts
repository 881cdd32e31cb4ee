import { createServer, type Socket } from "node:net";
import { afterEach, describe, expect, it } from "vitest";
import type { LoadScenario } from "../../load/src/index.js";
import { FaultyServer } from "../support/load/faulty-server.js";
import { LoadHarness } from "../support/load/load-run.js";
import { until } from "../support/wait.js";

const cleanUps: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

/** A TCP server that calls a function for each connection. */
async function rawServer(onSocket: (socket: Socket) => void): Promise<string> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on("error", () => {});
    onSocket(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  cleanUps.push(() => {
    for (const socket of sockets) socket.destroy();
    return new Promise((resolve) => server.close(resolve));
  });
  const address = server.address();
  return `ws://127.0.0.1:${typeof address === "object" ? address?.port : 0}/socket`;
}

/** Starts a server that responds to each connection with the given text. */
const respondingWith = (text: string) => rawServer((socket) => socket.once("data", () => socket.write(text)));

const shortLimits = { limits: { connect: "300ms", join: "300ms" } } as const;

async function failureOf(
  scenario: Omit<LoadScenario, "connections">,
  counter: "connectErrors" | "joinErrors",
) {
  const load = new LoadHarness({ connections: 3, ...shortLimits, ...scenario }, 1);
  cleanUps.push(() => load.close());
  await until(() => load.collector.counters[counter] >= 3, `${counter} is counted`, 15_000);
  await load.finish();
  expect(load.collector.status().joined).toBe(0);
  return load.collector.failures()[0]?.name;
}

describe("a failure is counted by its cause", () => {
  it("if no server listens", async () => {
    const url = await rawServer(() => {});
    await cleanUps.pop()?.();
    expect(await failureOf({ url }, "connectErrors")).toBe("connect: ECONNREFUSED");
  });

  it("if the host name is unknown", async () => {
    // The name is too long for DNS, so no server is asked.
    const url = `ws://${"x".repeat(64)}.invalid/socket`;
    expect(await failureOf({ url }, "connectErrors")).toMatch(/^connect: (ENOTFOUND|EAI_AGAIN)$/);
  });

  it("if the server refuses connections", async () => {
    const url = await respondingWith("HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n");
    expect(await failureOf({ url }, "connectErrors")).toBe(
      "connect: the handshake was refused with status 403",
    );
  });

  it("if the server redirects, with the address but without its parameters", async () => {
    const url = await respondingWith(
      "HTTP/1.1 301 Moved\r\nLocation: https://x.example/socket?token=a\r\n\r\n",
    );
    expect(await failureOf({ url }, "connectErrors")).toBe(
      "connect: the handshake was refused with status 301, which redirects to https://x.example/socket",
    );
  });

  it("if the server does not answer with HTTP", async () => {
    const url = await respondingWith("SSH-2.0-hello\r\n");
    expect(await failureOf({ url }, "connectErrors")).toBe(
      "connect: the response to the handshake is not HTTP",
    );
  });

  it("if the handshake has a wrong key", async () => {
    const url = await respondingWith("HTTP/1.1 101 Switching Protocols\r\nsec-websocket-accept: x\r\n\r\n");
    expect(await failureOf({ url }, "connectErrors")).toBe(
      "connect: the response to the handshake has a wrong accept key",
    );
  });

  it("if the server closes the connection at once", async () => {
    const url = await rawServer((socket) => socket.destroy());
    expect(await failureOf({ url }, "connectErrors")).toMatch(
      /^connect: (closed without a close frame|ECONNRESET|EPIPE)$/,
    );
  });

  it("if the server does not answer", async () => {
    const url = await rawServer(() => {});
    expect(await failureOf({ url }, "connectErrors")).toBe("connect: no response to the handshake in time");
  });

  it("if the server has no long poll", async () => {
    const url = await respondingWith("HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nhello");
    const name = await failureOf({ url, longPollShare: 1 }, "connectErrors");
    expect(name).toBe("connect: protocol error: the response to a poll is not JSON, status 200");
  });

  it("if the server refuses joins or does not reply to them", async () => {
    const refusingServer = await FaultyServer.start({ join: () => "unauthorized" });
    cleanUps.push(() => refusingServer.stop());
    const longTimeout = { url: refusingServer.url, limits: { join: "10s" } };
    expect(await failureOf(longTimeout, "joinErrors")).toBe("join: error unauthorized");
    const silentServer = await FaultyServer.start({ join: () => undefined });
    cleanUps.push(() => silentServer.stop());
    expect(await failureOf({ url: silentServer.url }, "joinErrors")).toBe(
      "join: no reply to the join in time",
    );
  });

  it("if heartbeats are not answered", async () => {
    const server = await FaultyServer.start({ heartbeats: false });
    cleanUps.push(() => server.stop());
    const load = new LoadHarness({ connections: 2, url: server.url, heartbeat: "1s" }, 1);
    cleanUps.push(() => load.close());
    await until(() => load.collector.counters.heartbeatErrors >= 2, "two heartbeats are unanswered", 15_000);
    expect(load.collector.failures()[0]?.name).toBe("connection: no reply to a heartbeat in time");
  });
});
