/** Both major versions of the AI SDK, each with its own packages for three providers. */
import { createAnthropic } from "@ai-sdk/anthropic";
import { createGoogleGenerativeAI as createGoogle } from "@ai-sdk/google";
import { createOpenAI } from "@ai-sdk/openai";
import * as ai6 from "ai";
import { createAnthropic as createAnthropic7 } from "ai-anthropic7";
import { createGoogle as createGoogle7 } from "ai-google7";
import { createOpenAI as createOpenAI7 } from "ai-openai7";
import * as ai7 from "ai7";

export const sdk7 = {
  version: 7,
  name: "ai7",
  ai: ai7,
  createAnthropic: createAnthropic7,
  createGoogle: createGoogle7,
  createOpenAI: createOpenAI7,
};
export type Sdk = typeof sdk7;

const version6: unknown = { version: 6, name: "ai", ai: ai6, createAnthropic, createGoogle, createOpenAI };
export const sdk6 = version6 as Sdk; // The tests use what both versions have, so the types of one serve for both.

export const sdks = [sdk6, sdk7];
