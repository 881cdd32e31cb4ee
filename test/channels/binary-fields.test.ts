import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { channel, createEndpoint, socket } from "../../src/index.js";
import { createPublisher } from "../../src/publisher.js";
import { hasBinaryField } from "../../src/shared/binary-field.js";
import { connect } from "../../src/testing/index.js";
import { MemoryLogger } from "../support/channels/node.js";

/** As from a program in JavaScript: the types do not know the field. */
const file: object = { name: "a.png", data: new ArrayBuffer(2) };
const anything = z.unknown();

async function open() {
  const files = channel<Record<string, object>>()
    .history("kept")
    .join(() => {})
    .on("broadcast", anything, (ch) => ch.broadcast("sent", file))
    .on("keep", anything, (ch) => ch.broadcast("kept", file))
    .on("push", anything, (ch) => ch.push("sent", file))
    .on("reply", anything, () => file)
    .on("later", anything, (ch) => ch.socketRef()?.reply(file));
  const room = channel<Record<string, object>>()
    .state(() => ({}))
    .join(() => file)
    .action("broadcast", anything, (room) => room.broadcast("sent", file))
    .action("reply", anything, () => file);

  const logger = new MemoryLogger();
  const sockets = { "/socket": socket().channel("files", files).channel("room:*", room) };
  const endpoint = createEndpoint({ sockets, logger });
  onTestFinished(() => endpoint.stop());

  const client = await connect(endpoint);
  const warnings = () => logger.lines.filter(({ message }) => message.includes("bytes in a field"));
  return { endpoint, client, warnings };
}

const warning = (kind: string, fields: object) => ({
  level: "warn",
  message: expect.stringContaining(`a ${kind} has`),
  fields: { ...fields, fix: expect.stringContaining("base64") },
});

describe("bytes in a field of a payload", () => {
  it.each([
    ["broadcast", "broadcast", "sent"],
    ["keep", "broadcast", "kept"],
    ["push", "push", "sent"],
    ["reply", "reply", "reply"],
    ["later", "reply", "later"],
  ] as const)("cause one warning in the handler %s", async (push, kind, event) => {
    const { client, warnings } = await open();
    const files = client.channel("files");
    await files.join();

    await files.push(push, {});
    await files.push(push, {});

    expect(warnings()).toEqual([warning(kind, { event })]);
  });

  it("cause one warning each in the reply to a join, and in the broadcast and the reply of an action", async () => {
    const { client, warnings } = await open();

    for (const room of [client.channel("room:1"), client.channel("room:2")]) {
      await room.join();
      await room.push("broadcast", {});
      expect(await room.push("reply", {})).toEqual({ name: "a.png", data: {} });
    }

    expect(warnings()).toEqual([
      warning("join reply", { channel: "room:*" }),
      warning("broadcast", { event: "sent" }),
      warning("reply", { event: "reply" }),
    ]);
  });

  it.each(["broadcast", "localBroadcast"] as const)("cause one warning in endpoint.%s", async (method) => {
    const { endpoint, warnings } = await open();

    endpoint[method]("other", "sent", file);
    endpoint[method]("other", "sent", file);

    expect(warnings()).toEqual([warning("broadcast", { event: "sent" })]);
  });

  it("cause a warning in a call of an action from the server", async () => {
    const { endpoint, warnings } = await open();

    await endpoint.room("room:1").call("reply", file);

    expect(warnings()).toContainEqual(warning("call", { event: "reply" }));
  });

  it("cause one warning for all publishers of a process", async () => {
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const fetch = async () => new Response("{}", { status: 202 });

    for (const topic of ["a", "b"])
      await createPublisher({ url: "http://localhost", key: "key", fetch }).broadcast(topic, "upload", file);

    const { message, fields } = warning("broadcast", { event: "upload" });
    expect(warn.mock.calls).toEqual([[message, fields]]);
  });

  it("are allowed in a broadcast for Supabase's clients, which has a binary frame", async () => {
    const { endpoint, warnings } = await open();

    endpoint.broadcast("other", "broadcast", { event: "moved", payload: new Uint8Array(2) });

    expect(warnings()).toEqual([]);
  });

  it("are not looked for after a thousand events, whose names may come from clients", async () => {
    const { endpoint, warnings } = await open();

    for (let index = 0; index < 1_001; index++) endpoint.broadcast("other", `event ${index}`, file);

    expect(warnings()).toHaveLength(1_000);
  });
});

it.each([
  ["a Buffer", { a: 1, b: Buffer.alloc(1) }, true],
  ["a typed array", { b: new Float32Array(1) }, true],
  ["bytes as the whole payload", new Uint8Array(1), false],
  ["bytes at a deeper level", { a: file }, false],
  ["a payload with toJSON", { ...file, toJSON: () => ({}) }, false],
  ["a getter", Object.defineProperty({}, "a", { enumerable: true, get: expect.unreachable }), false],
  ["null", null, false],
])("hasBinaryField handles %s", (_case, payload, expected) => {
  expect(hasBinaryField(payload)).toBe(expected);
});
