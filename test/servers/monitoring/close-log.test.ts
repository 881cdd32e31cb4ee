import { once } from "node:events";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { WebSocket } from "ws";
import { askPoll, openLongPoll } from "../../support/clients/wire-client.js";
import { freePort } from "../../support/http.js";
import { fixture, main, type Program, startProgram } from "../../support/program.js";
import { requireBun } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const secret = "a-secret-of-the-token";
const queryOf = (user: string, seconds = 3_600) =>
  new URLSearchParams({ vsn: "2.0.0", token: `${user}:${seconds}:${secret}` });

const runtimes = [
  { name: "Node", path: process.execPath, missing: false },
  { name: "Bun", ...requireBun() },
].filter(({ missing }) => !missing);

describe.each(runtimes)("the debug line for a close on $name", ({ path }) => {
  let node: Program;
  let port = 0;
  beforeAll(async () => {
    port = await freePort();
    const args = [
      "node",
      fixture("closes-app.mjs"),
      `--port=${port}`,
      "--log-level=debug",
      "--log-format=json",
    ];
    node = startProgram(path, [main, ...args]);
    await until(() => output().includes('"listening"'), "the node listens");
  });
  afterAll(() => void node.child.kill("SIGKILL"));

  const output = () => node.stdout + node.stderr;
  const closes = (): Record<string, unknown>[] =>
    output()
      .split("\n")
      .filter((line) => line.endsWith("}"))
      .map((line) => JSON.parse(line))
      .filter(({ message }) => message === "connection closed");
  const closeOf = (user: string) =>
    until(() => closes().find((line) => line.user === user), `a line for ${user}`);

  async function open(user: string, mount = "/socket", seconds?: number): Promise<WebSocket> {
    const client = new WebSocket(`ws://127.0.0.1:${port}${mount}/websocket?${queryOf(user, seconds)}`);
    await once(client, "open");
    return client;
  }

  test.concurrent.each([
    ["leaves", (client: WebSocket) => client.close(1000, "bye"), { by: "client", code: 1000, reason: "bye" }],
    ["claims a limit", (client: WebSocket) => client.close(1009), { by: "client", code: 1009 }],
    ["is cut off", (client: WebSocket) => client.terminate(), { by: "client", code: 1006 }],
    ["sends no JSON", (client: WebSocket) => client.send(secret), { by: "server", code: 1011 }],
    ["sends too much", (client: WebSocket) => client.send("x".repeat(1_001)), { by: "server" }],
  ])("of a client that %s", async (user, act, cause) => {
    act(await open(user));
    expect(await closeOf(user)).toMatchObject({
      level: "debug",
      path: "/socket",
      transport: "websocket",
      ...cause,
    });
  });

  test.concurrent("of a client without heartbeats, with the duration", async () => {
    await open("silent", "/strict");
    const line = await closeOf("silent");
    expect(line).toMatchObject({ by: "server", code: 1002, reason: "idle timeout" });
    expect(line.durationMs).toBeGreaterThan(900);
  });

  test.concurrent("of clients whose tokens expire", async () => {
    await open("expires", "/socket", 2);
    await openLongPoll(port, `/socket/longpoll?${queryOf("poll expires", 2)}`);

    const cause = { by: "server", code: 4001, reason: "token expired" };
    expect(await closeOf("expires")).toMatchObject(cause);
    expect(await closeOf("poll expires")).toMatchObject({ ...cause, transport: "longpoll" });
  });

  test.concurrent("of a client that stops polling", async () => {
    await askPoll(port, `/strict/longpoll?${queryOf("stops")}`);
    expect(await closeOf("stops")).toMatchObject({
      transport: "longpoll",
      by: "client",
      reason: "no more polls",
    });
  });

  test.concurrent("cuts what the client has chosen, and keeps it in the line", async () => {
    const user = "u\n".repeat(500);
    const reason = '\n{"message":"connection closed"}\n'.padEnd(123, "x");
    (await open(user)).close(4000, reason);
    expect(await closeOf(user.slice(0, 100))).toMatchObject({ code: 4000, reason: reason.slice(0, 100) });
  });

  test("of a drain; in the end, each connection has one line, and none has a token", async () => {
    await open("drained");
    await openLongPoll(port, `/socket/longpoll?${queryOf("poll drained")}`);
    node.child.kill("SIGTERM");
    await node.ended;

    for (const user of ["drained", "poll drained"])
      expect(await closeOf(user)).toMatchObject({ by: "server", code: 1012, reason: "draining" });
    const users = closes().map(({ user }) => user);
    expect(users).toEqual([...new Set(users)]);
    expect(output()).not.toContain(secret);
  });
});
