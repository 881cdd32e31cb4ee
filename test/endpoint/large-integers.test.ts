/** An integer above 2^53 keeps its digits, or is refused. */
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { connect } from "../../src/client-node.js";
import { channel, createEndpoint, memoryStore, socket } from "../../src/index.js";
import { nextJson, openWire, sendJson } from "../support/clients/wire-client.js";
import { until } from "../support/wait.js";

const KEY = "the-key-of-a-server-of-the-shop";
const ID = "1234567890123456789";

async function open() {
  const received: unknown[] = [];
  const note = (value: unknown) => void received.push(value);

  const rows = channel<Record<string, object>>()
    .history("kept")
    .intercept("checked", (ch, payload) => ch.push("checked", payload))
    .join(() => {})
    .on("take", z.unknown(), (_ch, payload) => note(payload));
  const room = channel()
    .state(() => ({}))
    .join(() => {})
    .action("take", z.object({ id: z.number() }), (_room, payload) => note(payload));

  const endpoint = createEndpoint({
    sockets: {
      "/socket": socket().channel("rows", rows).channel("realtime:rows", rows).channel("room", room),
    },
    store: memoryStore(),
    api: { path: "/api", keys: [KEY] },
  });
  const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => endpoint.stop());

  async function request(path: string, body?: string) {
    const headers = { authorization: `Bearer ${KEY}`, "content-type": "application/json" };
    const response = await fetch(
      `http://127.0.0.1:${port}/api/${path}`,
      body ? { method: "POST", headers, body } : { headers },
    );
    return { status: response.status, text: await response.text() };
  }

  async function joinClient() {
    const client = connect(`ws://127.0.0.1:${port}/socket`);
    onTestFinished(() => client.disconnect());

    const joined = client.channel("rows");
    for (const event of ["sent", "kept", "checked"]) joined.on(event, note);
    await joined.join();
  }

  /** As a client in a language with 64-bit integers. */
  async function joinWire(topic: string) {
    const wire = await openWire(port, "/socket/websocket?vsn=2.0.0");
    onTestFinished(() => wire.close());

    await sendJson(wire, ["1", "1", topic, "phx_join", {}]);
    await nextJson(wire);
    return wire;
  }

  const post = (event: string, payload: string, rest = "") =>
    request("broadcast", `{"messages":[{"topic":"rows","event":"${event}","payload":${payload}${rest}}]}`);
  const first = () => until(() => received.length > 0, "the payload arrives").then(() => received[0]);
  return { endpoint, received, note, first, request, post, joinClient, joinWire };
}

type Scene = Awaited<ReturnType<typeof open>>;

describe("/api/broadcast", () => {
  const payload = `{"id":${ID},"list":[-${ID},"${ID}"]}`;

  it.each<[string, string, (scene: Scene) => Promise<unknown>]>([
    ["a message", "rows", ({ post }) => post("sent", payload)],
    ["a message with history", "rows", ({ post }) => post("kept", payload)],
    [
      "a message for Supabase's clients",
      "realtime:rows",
      ({ post }) => post("sent", payload, ',"private":false'),
    ],
    [
      "the body of httpSend",
      "realtime:rows",
      ({ request }) => request("broadcast/rows/events/sent", payload),
    ],
  ])("keeps the digits in %s", async (_name, topic, send) => {
    const scene = await open();
    const wire = await scene.joinWire(topic);
    expect(await send(scene)).toMatchObject({ status: 202 });

    let text = "";
    while (!text.includes('"list"')) text = String(await wire.next());
    expect(text).toContain(payload);
  });

  it("sends nothing if a number is out of range", async () => {
    const { request, endpoint, note, received } = await open();
    endpoint.subscribe("rows", note);
    const messages = ["1", "1e999"].map((n) => `{"topic":"rows","event":"sent","payload":{"n":${n}}}`);

    expect(await request("broadcast", `{"messages":[${messages}]}`)).toMatchObject({
      status: 400,
      text: expect.stringContaining("payload.n"),
    });
    expect(received).toEqual([]);
  });
});

it.each([`"payload":{"id":${ID}}`, `"payload":{"id":1},"assigns":{"user": -${ID}}`])(
  "/api/call refuses %s",
  async (fields) => {
    const { request, received } = await open();

    expect(await request("call/room", `{"action":"take",${fields}}`)).toMatchObject({
      status: 400,
      text: expect.stringContaining(ID),
    });
    expect(received).toEqual([]);
  },
);

describe("JavaScript gets the digits as a string", () => {
  const numbers = `[9007199254740991,${2 ** 60},1000000000000000000000,0.12345678901234567,1.2345678901234567e+25]`;
  const text = String.raw`"a \" : ${ID} \\"`;
  const payload = `{"text":${text},"id": ${ID},"next":[9007199254740993,-${ID},${ID}.00],"numbers":${numbers}}`;
  const expected = {
    text: JSON.parse(text),
    id: ID,
    next: ["9007199254740993", `-${ID}`, `${ID}.00`],
    numbers: JSON.parse(numbers),
  };

  it.each(["sent", "kept", "checked"])("in simurgh/client, for the event %s", async (event) => {
    const { joinClient, post, first } = await open();
    await joinClient();
    await post(event, payload);

    expect(await first()).toEqual(expected);
  });

  it("in endpoint.subscribe", async () => {
    const { endpoint, post, note, first } = await open();
    endpoint.subscribe("rows", (event) => note(event.payload));
    await post("sent", payload);

    expect(await first()).toEqual(expected);
  });

  it("in the history", async () => {
    const { post, request } = await open();
    await post("kept", payload);

    expect(JSON.parse((await request("history/rows")).text).messages).toMatchObject([{ payload: expected }]);
  });

  it.each([
    ["a push", ""],
    ["a push that is parsed in steps", `,"padding":${JSON.stringify(Array(11_000).fill({}))}`],
  ])("in the handler of %s", async (_name, padding) => {
    const { joinWire, first } = await open();
    await (await joinWire("rows")).send(`["1","2","rows","take",${payload.slice(0, -1)}${padding}}]`);

    expect(await first()).toMatchObject(expected);
  });

  it("in an action's schema, which refuses it as a number", async () => {
    const { joinWire, received } = await open();
    const wire = await joinWire("room");
    await wire.send(`["1","2","room","take",{"id":${ID}}]`);

    let text = "";
    while (!text.includes("phx_reply")) text = String(await wire.next());
    expect(text).toContain("invalid payload");
    expect(received).toEqual([]);
  });
});
