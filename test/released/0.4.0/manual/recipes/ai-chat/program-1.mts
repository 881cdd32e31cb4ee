import { isToolUIPart, tool, type UIMessage } from "ai";
import { z } from "zod";

export const askUser = (messages: UIMessage[]) =>
  tool({
    inputSchema: z.object({ question: z.string() }),
    needsApproval: true,
    execute(_input, { toolCallId }) {
      const calls = messages.flatMap(({ parts }) => parts.filter(isToolUIPart));
      return calls.findLast((call) => call.toolCallId === toolCallId)?.approval?.reason;
    },
  });
