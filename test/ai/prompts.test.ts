/** An answer ends after each of its chunks. The next question must then give a request that the provider accepts. */
import type { ProviderMetadata, UIMessage, UIMessageChunk } from "ai7";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { withAnswers } from "../../src/ai.js";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { isThorough } from "../support/rounds.js";
import { chatChannel, streamOf } from "./chats.js";
import { anthropicFaults, geminiCalls, openaiFaults } from "./provider-rules.js";
import { sdks } from "./sdks.js";
import { approval, call, providerStreams, result } from "./streams.js";

const question = (id: string) => ({ id, parts: [{ type: "text", text: id }] });

/** Gemini's signature, as `@openrouter/ai-sdk-provider` puts it on the first call of a step. */
const encryptedReasoning = {
  type: "reasoning.encrypted",
  id: "a",
  data: "signed",
  format: "google-gemini-v1",
};

/** Anthropic puts this on each call. */
const directCaller = { anthropic: { caller: { type: "direct" } } };

/** `npm test` ends an answer only after every seventh chunk. */
const isTried = (length: number) => isThorough || length % 7 === 0;

describe.each(sdks)("version $version", (sdk) => {
  const cluster = useRoomCluster();

  // The providers warn of each part that they leave out.
  beforeEach(() => {
    vi.stubGlobal("AI_SDK_LOG_WARNINGS", false);
    return () => void vi.unstubAllGlobals();
  });

  /** What the model is asked after its node has died behind these chunks. */
  async function promptAfterKill(chunks: readonly { type: string }[]): Promise<UIMessage[]> {
    let prompt: UIMessage[] = [];

    const assistant = withAnswers(chatChannel, {
      readUIMessageStream: sdk.ai.readUIMessageStream,
      answer(messages) {
        prompt = messages;
        return streamOf(messages.length === 1 ? chunks : []).pipeThrough(new TransformStream(), {
          preventClose: true,
        });
      },
    });
    const first = await cluster().start(assistant);
    await (await first.join("room:1")).ask("chat_ask", question("first"));
    await pass(500);

    first.kill();
    await (await cluster().start(assistant)).join("room:1");
    await pass(20_000);
    return prompt;
  }

  /** The calls and results that a provider's package gets. */
  async function toolPartsOf(prompt: UIMessage[]) {
    const [, calls, results] = await sdk.ai.convertToModelMessages(prompt);
    return { calls: calls?.content, results: results?.content };
  }

  describe.each([
    ["is running", []],
    ["waits for approval", [approval("a")]],
  ])("if a node dies while the first of two calls %s", (_what, further) => {
    const twoCalls = (first: ProviderMetadata, second?: ProviderMetadata) => [
      { type: "start-step" },
      ...call("a", { providerMetadata: first }),
      ...further,
      ...call("b", second && { providerMetadata: second }),
      result("b"),
    ];

    it("gives Gemini its signature back", async () => {
      const prompt = await promptAfterKill(twoCalls({ google: { thoughtSignature: "signed" } }));

      expect(await geminiCalls(sdk, prompt)).toEqual({ signatures: ["signed", undefined], results: 2 });
    });

    it.each<[string, ProviderMetadata, ProviderMetadata?]>([
      ["OpenRouter's reasoning details", { openrouter: { reasoning_details: [encryptedReasoning] } }],
      ["one of two signatures", { google: { thoughtSignature: "a" } }, { google: { thoughtSignature: "b" } }],
    ])("keeps the call that has %s", async (_name, first, second) => {
      expect(await toolPartsOf(await promptAfterKill(twoCalls(first, second)))).toMatchObject({
        calls: [{ toolCallId: "a", providerOptions: first }, { toolCallId: "b" }],
        results: [{ toolCallId: "a", output: { type: "error-text" } }, { toolCallId: "b" }],
      });
    });

    it.each<[string, ProviderMetadata, ProviderMetadata?]>([
      ["its id", { openai: { itemId: "fc_a" } }, { openai: { itemId: "fc_b" } }],
      ["what the other has too", directCaller, directCaller],
      ["its namespace", { openai: { namespace: "orders" } }, { openai: { namespace: "users" } }],
      ["an empty list", { openrouter: { reasoning_details: [] } }],
    ])("drops a call that has only %s", async (_name, first, second) => {
      expect(await toolPartsOf(await promptAfterKill(twoCalls(first, second)))).toMatchObject({
        calls: [{ toolCallId: "b" }],
        results: [{ toolCallId: "b" }],
      });
    });
  });

  describe.each(["openai", "anthropic"] as const)("%s", (provider) => {
    it.each(["a stop", "a further question", "an error"])("accepts what %s leaves behind", async (ending) => {
      const stream = providerStreams[provider];
      let sent: UIMessageChunk[] = [];
      let prompt: UIMessage[] = [];

      const assistant = withAnswers(chatChannel, {
        readUIMessageStream: sdk.ai.readUIMessageStream,
        answer: (messages) =>
          new ReadableStream<UIMessageChunk>({
            start(output) {
              prompt = messages;
              if (messages.at(-1)?.id === "next") return output.close();

              for (const chunk of sent) output.enqueue(chunk);
              if (ending !== "an error") return;

              output.enqueue({ type: "error", errorText: "overloaded" });
              output.close();
            },
          }),
      });
      const { endpoint } = await cluster().start(assistant);
      const faults: string[] = [];

      for (let length = 0; length <= stream.length; length++) {
        if (!isTried(length)) continue;

        sent = stream.slice(0, length);
        const room = endpoint.room(`room:${length}`);
        await settled(room.call("chat_ask", question("first")));
        await pass(500);

        if (ending === "a stop") await settled(room.call("chat_stop", { questionId: "first" }));
        await settled(room.call("chat_ask", question("next")));
        await pass(500);
        expect(prompt.at(-1)?.id).toBe("next");

        const finishedSteps = sent.filter(({ type }) => type === "finish-step").length;
        const found =
          provider === "openai"
            ? await openaiFaults(sdk, prompt, (id) => Number(id.at(-1)) <= finishedSteps)
            : await anthropicFaults(sdk, prompt);
        faults.push(...found.map((fault) => `after ${length} chunks: ${fault}`));
      }

      expect(faults).toEqual([]);
    });
  });
});
