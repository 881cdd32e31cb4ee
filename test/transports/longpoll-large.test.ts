import { describe, expect, it, onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { connect } from "../../src/client.js";
import { channel, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { slowTest } from "../support/rounds.js";

/** Asks for a path without a socket, so the client falls back to long polling. */
class BlockedWebSocket extends WebSocket {
  constructor(url: string) {
    super(url.replace("/socket/", "/blocked/"));
  }
}

function lengthOf(payload: unknown): number {
  return payload instanceof Uint8Array ? payload.length : Object(payload).text.length;
}

describe.each([
  ["websocket", WebSocket],
  ["longpoll", BlockedWebSocket],
])("the transport %s", (name, transport) => {
  const start = useEndpoints();

  async function open(frameBytesMax = 1_000_000) {
    let count = 0;
    const uploads = channel()
      .join((ch) => ({ transport: ch.socket.transport }))
      .on("upload", (_ch, payload) => ({ index: count++, length: lengthOf(payload) }));
    const mount = {
      socket: socket().channel("uploads", uploads),
      longpoll: true,
      websocket: { frameBytesMax },
    };
    const { port } = await start({ sockets: { "/socket": mount } });

    const client = connect(`ws://127.0.0.1:${port}/socket`, { transport, longPollFallbackMs: 10_000 });
    onTestFinished(client.disconnect);
    const handle = client.channel("uploads");
    expect(await handle.join()).toEqual({ transport: name });
    return handle;
  }

  it("carries pushes with many objects, in order with small ones", async () => {
    const handle = await open();
    const lengths = [50_000, 1, 60_000, 2];
    const replies = lengths.map((length) => handle.push("upload", { text: Array(length).fill({}) }));

    expect(await Promise.all(replies)).toEqual(lengths.map((length, index) => ({ index, length })));
  });

  slowTest("carries ten pushes of 300,000 CJK characters, in order with small ones", async () => {
    const handle = await open();
    const texts = ["first", ...Array.from({ length: 10 }, () => "漢".repeat(300_000)), "last"];

    const replies = await Promise.all(texts.map((text) => handle.push("upload", { text })));

    expect(replies).toEqual(texts.map(({ length }, index) => ({ index, length })));
  });

  slowTest.each([
    ["text", 9_000_000, () => ({ text: "漢".repeat(2_900_000) })],
    ["binary", 6_200_000, () => new Uint8Array(6_100_000)],
  ])("carries a %s push that a frameBytesMax of %i allows", async (_kind, frameBytesMax, createPayload) => {
    const handle = await open(frameBytesMax);
    const payload = createPayload();

    expect(await handle.push("upload", payload)).toEqual({ index: 0, length: lengthOf(payload) });
  });
});
