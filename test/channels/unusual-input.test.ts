import { constants, deflateRawSync } from "node:zlib";
import { describe, expect, onTestFinished, test } from "vitest";
import { socket } from "../../src/index.js";
import { lineLogger } from "../../src/system/logger.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { sendRaw } from "../support/http.js";
import { frame, handshakeText, RawWebSocket } from "../support/transports/raw-websocket.js";

const target = "/socket/websocket?vsn=2.0.0";

describe("an endpoint on Node", () => {
  const start = useEndpoints();
  const sockets = { "/socket": { socket: socket(), websocket: { compress: true } } };

  test("refuses a WebSocket request in HTTP/1.0", async () => {
    const { port } = await start({ sockets });

    const answer = await sendRaw(port, handshakeText(target).replace("HTTP/1.1", "HTTP/1.0"));

    expect(answer).toMatch(/^HTTP\/1.1 400/);
  });

  describe("reads the compressed blocks after a final one", () => {
    const first = Buffer.from('[null,"heartbeat","phoenix",');
    const finalBlock = deflateRawSync(first);
    const options = { dictionary: first, finishFlush: constants.Z_SYNC_FLUSH };
    const laterBlock = deflateRawSync('"heartbeat",{}]', options).subarray(0, -4);
    const message = Buffer.concat([finalBlock, laterBlock]);

    const whole = frame(message, { reserved: 4 });
    const splitAt = (at: number) => [
      frame(message.subarray(0, at), { reserved: 4, fin: false }),
      frame(message.subarray(at), { opcode: 0 }),
    ];
    const plainFragments = [
      frame('[null,"0","phoenix",', { fin: false }),
      frame('"heartbeat",{}]', { opcode: 0 }),
    ];

    test.each([
      ["in the first message", [whole]],
      ["after a message in fragments", [...plainFragments, whole]],
      ["in fragments that end within the final block", splitAt(5)],
      ["in fragments that end with the final block", splitAt(finalBlock.length)],
      ["in fragments that end after the final block", splitAt(finalBlock.length + 2)],
    ])("%s", async (_name, frames) => {
      const { port } = await start({ sockets });
      const offer = { "sec-websocket-extensions": "permessage-deflate" };
      const client = await RawWebSocket.open(port, target, offer);
      onTestFinished(() => client.destroy());

      for (const one of frames) client.send(one);

      expect(await client.alive()).toBe(true);
      expect(client.messages).toContainEqual([null, "heartbeat", "phoenix", "phx_reply", expect.anything()]);
      // Otherwise the endpoint would wait for its close frame.
      client.destroy();
    });
  });
});

test.each(["text", "json"] as const)(
  "a log line as %s has no control characters or line separators",
  (format) => {
    const lines: string[] = [];
    const text = "a\u009bb\u2028c\u2029d\u007f";

    lineLogger({ format, write: (line) => lines.push(line) }).info(text, { text });

    expect(lines).toEqual([expect.stringMatching(/^[ -~]+\n$/)]);
    expect(lines[0]).toContain(String.raw`a\u009bb\u2028c\u2029d\u007f`);
  },
);
