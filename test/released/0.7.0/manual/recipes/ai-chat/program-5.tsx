import { useChat } from "@ai-sdk/react"; import type { RoomChatTransport } from "simurgh/ai-client"; declare const transport: RoomChatTransport; declare const topic: string;

import { lastAssistantMessageIsCompleteWithToolCalls } from "ai";

const chat = useChat({
  id: topic,
  transport,
  sendAutomaticallyWhen: lastAssistantMessageIsCompleteWithToolCalls,
  onToolCall({ toolCall: { toolName, toolCallId } }) {
    if (toolName !== "getTimeZone") return;

    const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
    chat.addToolOutput({ tool: toolName, toolCallId, output: timeZone });
  },
});
