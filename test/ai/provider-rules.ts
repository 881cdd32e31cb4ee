/** Builds the requests of OpenAI, Anthropic and Google with their own packages, and lists what their APIs would refuse. */
import type { LanguageModel, UIMessage } from "ai7";
import { expect } from "vitest";
import type { Sdk } from "./sdks.js";

/** A block of Anthropic, or an item of OpenAI. */
interface Item {
  type?: string;
  id?: string;
  role?: string;
  text?: string;
  call_id?: string;
  tool_use_id?: string;
  content?: Item[];
}

/** A part of a turn of Gemini. */
interface GeminiPart {
  functionCall?: object;
  functionResponse?: object;
  thoughtSignature?: string;
}

type Request = { input: Item[]; messages: Item[]; contents: { parts: GeminiPart[] }[] };
type Settings = { apiKey: string; fetch: typeof fetch };

async function requestOf({ ai }: Sdk, messages: UIMessage[], modelOf: (settings: Settings) => LanguageModel) {
  let request: Request | undefined;
  const model = modelOf({
    apiKey: "none",
    fetch: async (_url, init) => {
      request = JSON.parse(String(init?.body));
      throw new Error("not sent");
    },
  });

  const asked = ai.generateText({
    model,
    messages: await ai.convertToModelMessages(messages),
    maxRetries: 0,
  });
  await expect(asked).rejects.toThrow("not sent");
  return request ?? expect.fail("the provider has built no request");
}

/** `isStored` tells whether an id belongs to a response that was not aborted. */
export async function openaiFaults(sdk: Sdk, messages: UIMessage[], isStored: (id: string) => boolean) {
  const { input } = await requestOf(sdk, messages, (settings) => sdk.createOpenAI(settings)("gpt-5"));
  const faults: string[] = [];

  for (const [index, { type, id, call_id }] of input.entries()) {
    const next = input[index + 1];
    const results = input
      .slice(index)
      .filter((item) => item.type === "function_call_output" && item.call_id === call_id);

    if (id !== undefined && !isStored(id)) faults.push(`${id} is not found`);
    if (id?.startsWith("rs_") && (next?.role === "user" || next?.type === "function_call_output"))
      faults.push(`${id} lacks its following item`);
    if (type === "function_call" && results.length !== 1)
      faults.push(`${call_id} has ${results.length} results`);
  }
  return faults;
}

export async function anthropicFaults(sdk: Sdk, messages: UIMessage[]) {
  const request = await requestOf(sdk, messages, (settings) =>
    sdk.createAnthropic(settings)("claude-sonnet-4-5"),
  );
  const faults: string[] = [];

  for (const [index, { content = [] }] of request.messages.entries()) {
    if (content.length === 0) faults.push("a message is empty");
    if (content.at(-1)?.type === "thinking") faults.push("a message ends with thinking");

    for (const { type, id, text } of content) {
      if (type === "text" && text?.trim() === "") faults.push("a text is blank");
      if (type !== "tool_use" && type !== "server_tool_use") continue;

      const place = type === "tool_use" ? (request.messages[index + 1]?.content ?? []) : content;
      const results = place.filter(({ tool_use_id }) => tool_use_id === id);
      if (results.length !== 1) faults.push(`${id} has ${results.length} results`);
    }
  }
  return faults;
}

/** The signature of each call that Gemini gets back, and the number of results. */
export async function geminiCalls(sdk: Sdk, messages: UIMessage[]) {
  const { contents } = await requestOf(sdk, messages, (settings) =>
    sdk.createGoogle(settings)("gemini-3-pro-preview"),
  );
  const parts = contents.flatMap((turn) => turn.parts);

  return {
    signatures: parts.filter((part) => part.functionCall).map((part) => part.thoughtSignature),
    results: parts.filter((part) => part.functionResponse).length,
  };
}
