/** What a user does in the pages of the SDK's guides. Each case runs against the SDK's own route and against a room, with faults. */
import type { UIMessage } from "ai7";
import { expect } from "vitest";
import { contentOf } from "../../ai/chats.js";
import type { Sdk } from "../../ai/sdks.js";
import { until } from "../wait.js";
import { answerOrRefuse, bodySchema, storage } from "./guide-app.js";
import { type Chat, createChat, type Init, openTab } from "./tabs.js";

const apiKey = "key-that-no-tab-may-see";
const picture = { type: "file", mediaType: "image/png", filename: "a.png", url: `${storage}a.png` } as const;

/** Each step leads to one request. */
export const guideCases: Readonly<Record<string, readonly ((chat: Chat) => unknown)[]>> = {
  "an attachment": [(chat) => chat.sendMessage({ text: "What is this?", files: [picture] })],
  "a body and metadata": [
    (chat) =>
      chat.sendMessage({ text: "Hello", metadata: { language: "de" } }, { body: { model: "large", apiKey } }),
  ],
  "a refusal": [
    (chat) => chat.sendMessage({ text: "Hello" }, { body: { model: "large" } }),
    (chat) => chat.regenerate({ body: { model: "small" } }),
  ],
  "tools in the browser": [
    (chat) => chat.sendMessage({ text: "Plan a trip" }),
    (chat) =>
      chat.addToolOutput({ tool: "askForConfirmation", toolCallId: "askForConfirmation-2", output: "Yes" }),
  ],
};

/** The options of the guide's page. `located` gets each call that the page has run. */
function pageOptions({ ai }: Sdk, chat: () => Chat, located: string[]): Init {
  return {
    sendAutomaticallyWhen: ai.lastAssistantMessageIsCompleteWithToolCalls,
    onToolCall({ toolCall: { toolName, toolCallId } }) {
      if (toolName !== "getLocation") return;

      located.push(toolCallId);
      void chat().addToolOutput({ tool: toolName, toolCallId, output: { city: "Rome" } });
    },
  };
}

const viewOf = ({ status, error, messages }: Chat) => ({
  status,
  error: error?.message,
  messages: contentOf(messages),
});

/** What the page shows after each step, and how often its tool has run. */
async function throughRoute(sdk: Sdk, name: string) {
  const transport = new sdk.ai.DefaultChatTransport<UIMessage>({
    async fetch(_url, request) {
      const { messages, ...body } = JSON.parse(String(request?.body));
      const answer = await answerOrRefuse(sdk, messages, bodySchema.parse(body), async () => {});

      if (typeof answer === "string") return new Response(answer, { status: 429 });
      return sdk.ai.createUIMessageStreamResponse({ stream: answer });
    },
  });

  let requests = 0;
  const located: string[] = [];
  const chat: Chat = createChat(sdk, {
    ...pageOptions(sdk, () => chat, located),
    transport,
    onFinish: () => requests++,
  });

  const views = [];
  for (const step of guideCases[name] ?? []) {
    await step(chat);
    await until(() => requests > views.length, "the route has answered");
    views.push(viewOf(chat));
  }
  return { views, located };
}

export interface Faults {
  /** Resolves in the middle of the next request to the model. */
  untilPaused(): Promise<unknown>;
  /** Lets that request go on, or ends it in a way after which another one does. */
  goOn(): Promise<void>;
  /** Whether the user reloads during each request, and after it. */
  readonly reloads: boolean;
}

export async function expectSameAsRoute(sdk: Sdk, name: string, url: string, faults: Faults): Promise<void> {
  const route = await throughRoute(sdk, name);

  const topic = `ai:${crypto.randomUUID()}`;
  const located: string[] = [];
  const tabs: ReturnType<typeof openTab>[] = [];
  const chat = () => tabs.at(-1)?.chat ?? expect.fail("no tab is open");
  const load = () => tabs.push(openTab(sdk, url, topic, pageOptions(sdk, chat, located)));
  const storedCount = () => JSON.stringify(tabs.at(-1)?.states.at(-1)).split('"output-available"').length;
  load();

  for (const [index, step] of (guideCases[name] ?? []).entries()) {
    const expected = route.views[index];
    const expectShown = () =>
      expect.poll(() => viewOf(chat()), { timeout: 15_000, interval: 10 }).toEqual(expected);

    void step(chat());
    await faults.untilPaused();
    if (faults.reloads) {
      tabs.at(-1)?.close();
      load();
    }
    await faults.goOn();
    await expectShown();
    if (!faults.reloads) continue;

    const count = JSON.stringify(expected).split('"output-available"').length;
    await until(() => storedCount() === count, "the room has the page's outputs");
    tabs.at(-1)?.close();
    load();
    await expectShown();
  }

  expect(located).toEqual(route.located);
  const states = tabs.flatMap((tab) => tab.states);
  expect(states).not.toEqual([]);
  expect(JSON.stringify(states)).not.toContain(apiKey);
}
