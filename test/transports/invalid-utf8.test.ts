import { describe, expect, it } from "vitest";
import { decodeBinary } from "../../src/channels/delivery/binary-message.js";
import { channel, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { ask } from "../support/http.js";
import { counter } from "../support/rooms/room-apps.js";
import { startPolling } from "../support/transports/poll-client.js";

const key = "key-of-at-least-20-bytes";
const headers = { authorization: `Bearer ${key}` };

const chat = channel<{ said: object }>()
  .history("said")
  .join(() => {});
const app = socket({ connect: () => ({ name: "Ada" }) })
  .channel("counter:*", counter)
  .channel("*", chat);

const inWindows1252 = (value: unknown) => Buffer.from(JSON.stringify(value), "latin1");
const saying = (text: string) => ({ messages: [{ topic: "chat", event: "said", payload: { text } }] });
const refused = { status: 400, body: expect.stringContaining("UTF-8") };

describe("text that is not UTF-8", () => {
  const start = useEndpoints();
  const open = () => start({ sockets: { "/socket": { socket: app, longpoll: true } }, api: { keys: [key] } });

  it.each([
    ["broadcast", saying("Café")],
    ["broadcast/chat/events/said", { text: "Café" }],
    ["call/counter:1", { action: "add", assigns: { name: "René" } }],
    ["disconnect", { id: "René" }],
    ["revoke", { user: "René" }],
  ])("is refused in the body of /api/%s", async (path, value) => {
    const { port } = await open();
    const body = inWindows1252(value);

    expect(await ask(port, `/api/${path}`, { method: "POST", headers, body })).toMatchObject(refused);
  });

  it("is refused in the query of the HTTP API", async () => {
    const { port } = await open();

    expect(await ask(port, "/api/history?topic=Caf%E9", { headers })).toMatchObject(refused);
    expect(await ask(port, "/api/history?topic=Caf%C3%A9:100%", { headers })).toMatchObject({ status: 200 });
  });

  it("is refused in a post of long poll", async () => {
    const { port, endpoint } = await open();
    const { token } = await startPolling(port);
    const body = inWindows1252(["1", "1", "Café", "phx_join", {}]);

    const answer = await ask(port, `/socket/longpoll?vsn=2.0.0&token=${token}`, { method: "POST", body });

    expect(answer).toMatchObject(refused);
    expect(endpoint.stats().channels).toBe(0);
  });

  it("is refused as the JSON in a binary broadcast of Supabase's clients", () => {
    const header = Uint8Array.of(3, 0, 0, 0, 0, 0, 1);

    expect(() => decodeBinary(Buffer.concat([header, inWindows1252("Café")]))).toThrow("UTF-8");
  });

  it("is not confused with a byte order mark or a replacement character", async () => {
    const { port, endpoint } = await open();
    const text = "Café \ufffd";

    await ask(port, "/api/broadcast", {
      method: "POST",
      headers,
      body: `\ufeff${JSON.stringify(saying(text))}`,
    });

    expect((await endpoint.history("chat")).messages).toMatchObject([{ payload: { text } }]);
  });
});
