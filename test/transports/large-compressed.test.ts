import { once } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import zlib from "node:zlib";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { channel } from "../../src/channels/channel-definition.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { until } from "../support/wait.js";

/** With the option `info`, the bytes are in `buffer`. */
const lengthOf = (inflated: Buffer): number => inflated.length ?? inflated.buffer.byteLength;

/** Watches the functions of zlib that the node imports. */
function watchZlib() {
  const inThread = vi.spyOn(zlib, "deflateRaw");
  const deflate = vi.spyOn(zlib, "deflateRawSync");
  const inflate = vi.spyOn(zlib, "inflateRawSync");
  syncBuiltinESMExports();
  onTestFinished(() => {
    for (const spy of [inThread, deflate, inflate]) spy.mockRestore();
    syncBuiltinESMExports();
  });

  /** The most that one call on the main thread has handled. */
  const blockingBytes = (): number => {
    const deflated = deflate.mock.calls.map(([data]) => Buffer.byteLength(data));
    const inflated = inflate.mock.results.map(({ type, value }) => (type === "return" ? lengthOf(value) : 0));
    return Math.max(0, ...deflated, ...inflated);
  };
  return { inThread, blockingBytes };
}

const large = { text: "0123456789".repeat(700_000) };
const start = useEndpoints();

const room = channel<{ note: { text: string } }>()
  .join(() => {})
  .on("measure", (_ch, payload) => ({ text: String(Object(payload).text.length) }));

async function setUp() {
  const users = socket({ id: () => "user:1" }).channel("room:*", room);
  const { endpoint, port } = await start({
    sockets: {
      "/socket": {
        socket: users,
        websocket: { compress: true, frameBytesMax: 8_000_000 },
        limits: { bytesBurstMax: 20_000_000 },
      },
    },
  });

  const connect = async () => {
    const client = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
    const texts: string[] = [];
    client.on("message", (data) => {
      const payload = JSON.parse(String(data))[4];
      texts.push(payload.text ?? payload.response.text ?? "joined");
    });
    await once(client, "open");
    client.send('["1","1","room:1","phx_join",{}]');
    await until(() => texts.pop(), "the reply to the join");
    return { client, texts };
  };
  return { endpoint, connect };
}

describe("a compressed message of 7 MB", () => {
  it("is compressed once, in a thread, and neither messages nor the close overtake it", async () => {
    const { inThread, blockingBytes } = watchZlib();
    const { endpoint, connect } = await setUp();
    const clients = [await connect(), await connect()];
    const closes = Promise.all(clients.map(({ client }) => once(client, "close")));

    for (const payload of [{ text: "before" }, large, { text: "after" }])
      endpoint.broadcast("room:1", "note", payload);
    endpoint.broadcast("user:1", "disconnect", {});

    expect((await closes).map(([code]) => code)).toEqual([1001, 1001]);
    for (const { texts } of clients) expect(texts.map(({ length }) => length)).toEqual([6, 7_000_000, 5]);
    expect(blockingBytes()).toBeLessThan(200_000);
    expect(inThread).toHaveBeenCalledOnce();
  });

  it("of a client is inflated in a thread, and handled before the next one", async () => {
    const { blockingBytes } = watchZlib();
    const { client, texts } = await (await setUp()).connect();
    for (const payload of [large, { text: "a" }])
      client.send(JSON.stringify(["1", "2", "room:1", "measure", payload]));

    await until(() => texts.length === 2, "both replies");
    expect(texts).toEqual(["7000000", "1"]);
    expect(blockingBytes()).toBeLessThan(200_000);
  });
});
