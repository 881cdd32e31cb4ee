import asyncApiSchema from "@asyncapi/specs/schemas/3.0.0.json" with { type: "json" };
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { Ajv } from "ajv";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { asyncApi } from "../../src/cli/schema/async-api.js";
import { EndpointCore } from "../../src/endpoint/endpoint.js";
import { type AnySocket, channel, createEndpoint, socket } from "../../src/index.js";
import { diff } from "../../src/rooms/state/diff.js";

// Without `meta: false`, Ajv adds the draft 7 schema a second time. The specification contains it.
const isAsyncApi = new Ajv({
  strict: false,
  validateFormats: false,
  meta: false,
  validateSchema: false,
}).compile(asyncApiSchema);

type AsyncApi = ReturnType<typeof asyncApi>;

/** Returns the valid AsyncAPI document of an application, and the schemas that could not be converted. */
function describeSockets(sockets: Record<string, AnySocket>): { document: AsyncApi; unknown: string[] } {
  const unknown: string[] = [];
  const endpoint: object = createEndpoint({ sockets });
  const mounts = endpoint instanceof EndpointCore ? endpoint.mounts : [];
  const onUnknown = (message: string, reason: string) => unknown.push(`${message}: ${reason}`);
  const document = asyncApi({ title: "app.js", mounts, onUnknown });
  isAsyncApi(document);
  expect(isAsyncApi.errors).toBeNull();
  return { document, unknown };
}

/** Returns a function that validates payloads with the schema at `path` in the document. */
function payloadCheck(document: AsyncApi, path: string): (payload: unknown) => boolean {
  const ajv = new Ajv({ strict: false, validateSchema: false }).addSchema(document, "document");
  return (payload) => ajv.validate({ $ref: `document#/channels/${path}/payload` }, payload);
}

const lobby = channel().join(() => ({}));

describe("the AsyncAPI document of an application", () => {
  it("has a channel for each topic pattern, and an operation for the join and each event", () => {
    const room = lobby.on("new_msg", z.object({ body: z.string() }), () => ({})).on("count", () => ({}));
    const { document, unknown } = describeSockets({
      "/socket": socket().channel("lobby", lobby).channel("room:*", room),
    });
    expect(document.channels).toMatchObject({
      lobby: { address: "lobby" },
      "room:*": { address: "room:{rest}", parameters: { rest: {} } },
    });
    expect(Object.keys(document.operations)).toEqual([
      "lobby phx_join",
      "room:* phx_join",
      "room:* new_msg",
      "room:* count",
    ]);
    expect(unknown).toEqual([]);
  });

  it("has the public actions of a room with their schemas, and the events of its state", () => {
    const auction = lobby
      .state(() => ({ amount: 0 }))
      .action("bid", z.object({ amount: z.number() }), () => {})
      .internalAction("reset", () => {});
    const { document } = describeSockets({ "/socket": socket().channel("room:*", auction) });

    const actions = Object.entries(document.operations).map(([name, is]) => `${Object(is).action} ${name}`);
    expect(actions).toEqual([
      "receive room:* phx_join",
      "receive room:* bid",
      "send room:* room_state",
      "receive room:* phx_room_diffs",
      "send room:* room_diff",
    ]);
    expect([{ amount: 1 }, { amount: "1" }].map(payloadCheck(document, "room:*/messages/bid"))).toEqual([
      true,
      false,
    ]);

    const isDiff = payloadCheck(document, "room:*/messages/room_diff");
    expect(isDiff({ changes: diff({ a: 1, b: [1] }, { b: [1, 2], c: 1 }), version: 2 })).toBe(true);
    expect(isDiff({ changes: [["move", []]], version: 2 })).toBe(false);
  });

  it("names servers with letters, digits, _ and - only", () => {
    const room = socket().channel("lobby", lobby);
    const { document } = describeSockets({ "/a/b.c": room, "/a_b_c": room, "/chat-1": room });
    expect(Object.keys(document.servers)).toEqual(["a_b_c", "a_b_c_2", "chat-1"]);
    expect(JSON.stringify(document.channels)).toContain('"servers":[{"$ref":"#/servers/a_b_c_2"}]');
  });

  it("describes the input type of each schema, including recursive schemas", () => {
    const comment = z.object({
      body: z.string().transform((body) => body.length),
      get replies() {
        return z.array(comment).default([]);
      },
    });
    const room = lobby.on("a/b #1", comment, () => {}).on("thread", z.object({ first: comment }), () => {});
    const { document } = describeSockets({ "/socket": socket().channel("room:*", room) });
    const isComment = payloadCheck(document, "room:*/messages/a~1b%20%231");
    expect(isComment({ body: "a", replies: [{ body: "b" }] })).toBe(true);
    expect(isComment({ body: "a", replies: [{ body: 1 }] })).toBe(false);
    const isThread = payloadCheck(document, "room:*/messages/thread");
    expect(isThread({ first: { body: "a", replies: [{ body: "b" }] } })).toBe(true);
    expect(isThread({ first: { body: "a", replies: [{}] } })).toBe(false);
  });

  it("accepts any payload for a schema that cannot be converted to JSON Schema, and reports the schema", () => {
    const plain: StandardSchemaV1 = {
      "~standard": { version: 1, vendor: "plain", validate: (value) => ({ value }) },
    };
    const room = lobby.on("plain", plain, () => {}).on("date", z.date(), () => {});
    const { document, unknown } = describeSockets({ "/socket": socket().channel("room:*", room) });
    expect(unknown).toEqual([
      "room:* plain: plain does not offer it",
      "room:* date: Date cannot be represented in JSON Schema",
    ]);
    expect(document.channels["room:*"]).toMatchObject({ messages: { plain: { payload: {} } } });
  });

  it("adds the path to channel names if there are several sockets", () => {
    const { document } = describeSockets({
      "/users": socket().channel("room:*", lobby),
      "/admins": socket().channel("room:*", lobby),
    });
    expect(Object.keys(document.channels)).toEqual(["/users room:*", "/admins room:*"]);
  });
});
