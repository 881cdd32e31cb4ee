/** An answer ends after each of its chunks. The next question must then give a request that the provider accepts. */
import type { UIMessage, UIMessageChunk } from "ai7";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { withAnswers } from "../../src/ai.js";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { isThorough } from "../support/rounds.js";
import { chatChannel, streamOf } from "./chats.js";
import { anthropicFaults, geminiCalls, openaiFaults } from "./provider-rules.js";
import { sdks } from "./sdks.js";
import { approval, call, providerStreams, result } from "./streams.js";

const question = (id: string) => ({ id, parts: [{ type: "text", text: id }] });

/** `npm test` ends an answer only after every seventh chunk. */
const isTried = (length: number) => isThorough || length % 7 === 0;

describe.each(sdks)("version $version", (sdk) => {
  const cluster = useRoomCluster();

  // The providers warn of each part that they leave out.
  beforeEach(() => {
    vi.stubGlobal("AI_SDK_LOG_WARNINGS", false);
    return () => void vi.unstubAllGlobals();
  });

  it.each([
    ["is running", []],
    ["waits for approval", [approval("a")]],
  ])("gives Gemini its signature back if a node dies while the signed call %s", async (_what, further) => {
    const providerMetadata = { google: { thoughtSignature: "signed" } };
    const chunks = [
      { type: "start-step" },
      ...call("a", { providerMetadata }),
      ...further,
      ...call("b"),
      result("b"),
    ];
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

    expect(await geminiCalls(sdk, prompt)).toEqual({ signatures: ["signed", undefined], results: 2 });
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
