import { describe, expect, it } from "vitest";
import { socket } from "../../src/sockets/socket-definition.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { ask } from "../support/http.js";
import { shakeHands } from "../support/transports/handshake.js";

const start = useEndpoints();

/** Spellings of the same path. */
function spellings(path: string): string[] {
  return [path, `/${path}`, `${path}/`, path.replaceAll("/", "//"), `${path}//`, `http://other:1${path}/`];
}

/** Starts an endpoint. Its connect callback records the room in the path and the URI. */
async function serve(mount = "/socket/:room") {
  const connects: unknown[] = [];
  const users = socket({
    connect: ({ params, info }) => {
      connects.push([params.room, info.uri]);
      return { kind: "accept", assigns: {} };
    },
  });
  const { port } = await start({
    sockets: { [mount]: { socket: users, longpoll: true } },
    secretKeyBase: "a secret of enough bytes for tests",
  });
  return { port, connects };
}

describe("an endpoint", () => {
  it.each(spellings("/socket/a/websocket"))("accepts a WebSocket at %s", async (path) => {
    const { port, connects } = await serve();
    expect((await shakeHands(port, `${path}?vsn=2.0.0`)).status).toBe(101);
    const target = path.replace("http://other:1", "");
    expect(connects).toEqual([["a", `http://127.0.0.1:${port}${target}?vsn=2.0.0`]]);
  });

  it.each(spellings("/socket/a/longpoll"))("accepts a long poll at %s", async (path) => {
    const { port } = await serve();
    const { status, body } = await ask(port, `${path}?vsn=2.0.0`);
    expect(status).toBe(200);
    expect(JSON.parse(body)).toMatchObject({ status: 410 });
  });

  it.each([...spellings("/health"), ...spellings("/ready")])("answers a health check at %s", async (path) => {
    const { port } = await serve();
    expect((await ask(port, path)).status).toBe(200);
  });

  it("ignores a slash at the end of a socket's path", async () => {
    const { port } = await serve("/live/");
    expect((await shakeHands(port, "/live/websocket")).status).toBe(101);
    expect((await shakeHands(port, "/live//websocket")).status).toBe(101);
  });

  it.each([
    "//",
    "*",
    "//host/socket/a/websocket",
    "/socket//websocket",
    "/socket/a%2Fwebsocket",
    "/%",
    "http://",
    "/socket/a/web%73ocket",
  ])("responds with 404 to %s", async (path) => {
    const { port } = await serve();
    expect((await shakeHands(port, path)).status).toBe(404);
    expect((await shakeHands(port, "/socket/%/websocket")).status).toBe(101);
  });
});
