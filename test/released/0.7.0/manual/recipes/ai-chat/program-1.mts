import type { UseChatHelpers } from "@ai-sdk/react"; import type { UIMessage } from "ai"; declare const chat: UseChatHelpers<UIMessage>; declare const picked: File[];

import { upload } from "./upload.ts";

const files = await Promise.all(picked.map(upload));
await chat.sendMessage({ text: "What's in this picture?", files });
