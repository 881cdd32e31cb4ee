/** Whose `body` and `metadata` an answer gets when several users share a chat, and how long the store keeps them. */
import type { UIMessage, UIMessageChunk } from "ai7";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { type ChatState, withAnswers } from "../../src/ai.js";
import { channel, error, socket } from "../../src/index.js";
import { SLOTS } from "../../src/rooms/storage/snapshots.js";
import { slotKey } from "../../src/rooms/storage/system-keys.js";
import { pass, type RoomClient, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { streamOf } from "./chats.js";
import { sdk7 as sdk } from "./sdks.js";
import { answer, approval, call, result, step, text } from "./streams.js";

const cluster = useRoomCluster();
const topic = "room:1";

const ofAda = { body: { apiKey: "key of Ada" }, metadata: "from Ada" };
const ofBob = { body: { model: "large" }, metadata: "from Bob" };
const question = (text = "Hi") => ({ id: "q", parts: [{ type: "text", text }] });

/** The model gives these answers, and refuses after that. */
function chatWith(...answers: UIMessageChunk[][]) {
  const requests: object[] = [];
  const room = channel()
    .state((): ChatState<UIMessage> => ({ messages: [] }), { idleMs: 600_000 })
    .join();

  const chat = withAnswers(room, {
    readUIMessageStream: sdk.ai.readUIMessageStream,
    bodySchema: z.looseObject({}),
    metadataSchema: z.string(),
    browserTools: ["find"],
    answer(_messages, { body, metadata }) {
      requests.push({ body, metadata });
      const chunks = answers.shift();
      return chunks === undefined ? error({ reason: "later" }) : streamOf(chunks);
    },
  });
  return { chat, requests };
}

async function start(...answers: UIMessageChunk[][]) {
  const { chat, requests } = chatWith(...answers);
  const [first, second] = [await cluster().start(chat), await cluster().start(chat)];
  return {
    first,
    second,
    requests,
    ada: await first.join(topic, "Ada"),
    bob: await second.join(topic, "Bob"),
  };
}

async function send(client: RoomClient, action: string, payload: object): Promise<unknown> {
  const { status, response } = await client.ask(action, payload);
  expect(status, JSON.stringify(response)).toBe("ok");
  await pass(1_000);
  return response.id;
}

describe("after a failed answer", () => {
  it.each(["Hi", "Edited"])("another user's question %s inherits nothing", async (text) => {
    const { ada, bob, requests } = await start();
    await send(ada, "chat_ask", { ...question(), request: ofAda });

    await send(bob, "chat_ask", { ...question(text), request: { body: ofBob.body } });
    await send(ada, "chat_ask", question(text));

    expect(requests).toEqual([ofAda, { body: ofBob.body }, { body: {} }]);
  });

  it("the asker's tab on another node inherits, even after a kill", async () => {
    const { ada, first, second, requests } = await start();
    await send(ada, "chat_ask", { ...question(), request: ofAda });
    first.kill();

    await send(await second.join(topic, "Ada"), "chat_ask", {
      ...question("Edited"),
      request: { body: { model: "small" } },
    });

    expect(requests[1]).toEqual({ ...ofAda, body: { ...ofAda.body, model: "small" } });
  });

  it("only the unchanged question inherits if no asker is stored, and that makes nobody the asker", async () => {
    const { first, bob, requests } = await start();
    const stored = { messages: [{ ...question(), role: "user" }], answer: "failed", answerRequest: ofAda };
    await settled(first.endpoint.storedRooms.set(topic, stored));

    await send(bob, "chat_ask", { ...question(), request: ofBob });
    await send(bob, "chat_ask", question("Edited"));

    expect(requests).toEqual([ofAda, { body: {} }]);

    const corrected = { ...ofAda, body: { apiKey: "corrected" } };
    await settled(first.endpoint.storedRooms.set(topic, stored));
    await send(bob, "chat_ask", { ...question(), request: corrected });
    expect(requests.at(-1)).toEqual(corrected);
  });

  it("only the unchanged question inherits on a socket without users", async () => {
    const { chat, requests } = chatWith();
    const node = await cluster().start(chat, { sockets: { "/socket": socket().channel("room:*", chat) } });
    const [one, other] = [await node.join(topic), await node.join(topic)];

    await send(one, "chat_ask", { ...question(), request: ofAda });
    await send(other, "chat_ask", question());
    await send(other, "chat_ask", question("Edited"));

    expect(requests).toEqual([ofAda, ofAda, { body: {} }]);
  });
});

describe.each([ofAda, { body: {} }])("an answer that was asked with %j", (request) => {
  const outputs = [{ toolCallId: "a", step: 1, output: "found" }];
  const failure: UIMessageChunk = { type: "error", errorText: "overloaded" };

  it.each([
    [
      "approval",
      answer(step(call("a"), approval("a"))),
      { approvals: [{ id: "may-a", approved: true }], outputs },
    ],
    ["tool output", answer(step(call("a"))), { approvals: [], outputs, afterResults: true }],
    ["retry", [...step(call("a"), result("a")), failure], { approvals: [] }],
  ])("goes on with only that data after another user's %s", async (_what, chunks, payload) => {
    const { ada, bob, requests } = await start(chunks);
    const id = await send(ada, "chat_ask", { ...question(), ...(request === ofAda && { request }) });

    await send(bob, "chat_continue", { id, ...payload, request: ofBob });

    expect(requests).toEqual([request, request]);
  });
});

describe.each([6_000, 30_000, 150_000])("the store of a chat of %i bytes", (bytes) => {
  async function stored(): Promise<string> {
    const store = await cluster().open();
    const keys = [topic, ...SLOTS.map((slot) => slotKey(topic, slot))];
    return JSON.stringify(await Promise.all(keys.flatMap((key) => [store.read(key), store.log(key, 0)])));
  }

  it.each([
    [
      "the answer is complete",
      "chat_continue",
      { approvals: [], outputs: [{ toolCallId: "a", step: 1 }], afterResults: true },
    ],
    ["a stop", "chat_stop", { questionId: "q" }],
    ["the next question", "chat_ask", { ...question(), id: "next", request: ofBob }],
  ])("has no copy of the body after %s", async (_when, action, payload) => {
    const { ada } = await start(
      answer(step(call("a"))),
      ...(action === "chat_ask" ? [] : [answer(step(text("t")))]),
    );
    const id = await send(ada, "chat_ask", { ...question("x".repeat(bytes)), request: ofAda });
    expect(await stored()).toContain(ofAda.body.apiKey);

    await send(ada, action, { id, ...payload });

    expect((await stored()).includes(ofAda.body.apiKey)).toBe(false);
  });
});
