/** Takes the place of `services.ts` in docs/recipes/ai-chat.md: the SDK's mock model and a shop, both driven by the test. */
import { MockLanguageModelV3 } from "ai/test";
import { deferred, until } from "../wait.js";

type Request = Parameters<MockLanguageModelV3["doStream"]>[0];
type Stream = Awaited<ReturnType<MockLanguageModelV3["doStream"]>>["stream"];
type Output = Stream extends ReadableStream<infer Part> ? Part : never;

const usage = {
  inputTokens: { total: 0, noCache: 0, cacheRead: 0, cacheWrite: 0 },
  outputTokens: { total: 0, text: 0, reasoning: 0 },
};

/** One request to the model. */
class ModelCall {
  readonly request: Request;
  readonly #output: ReadableStreamDefaultController<Output>;
  #hasText = false;

  constructor(request: Request, output: ReadableStreamDefaultController<Output>) {
    this.request = request;
    this.#output = output;
    request.abortSignal?.addEventListener("abort", () => output.error(request.abortSignal?.reason));
  }

  get roles(): string[] {
    return this.request.prompt.map(({ role }) => role);
  }

  /** The texts of the conversation, and the media types of its files. */
  get contents(): string[] {
    return this.request.prompt.flatMap(({ content }) => {
      if (typeof content === "string") return content;

      return content.map((part) => {
        if (part.type === "file") return part.mediaType;
        return part.type === "text" ? part.text : part.type;
      });
    });
  }

  say(delta: string): this {
    if (!this.#hasText) this.#output.enqueue({ type: "text-start", id: "text" });
    this.#hasText = true;

    this.#output.enqueue({ type: "text-delta", id: "text", delta });
    return this;
  }

  callRefund(order: string): this {
    const input = JSON.stringify({ order });
    this.#output.enqueue({ type: "tool-call", toolCallId: `call-${order}`, toolName: "refund", input });
    return this;
  }

  finish(): void {
    if (this.#hasText) this.#output.enqueue({ type: "text-end", id: "text" });
    this.#output.enqueue({ type: "finish", finishReason: { unified: "stop", raw: undefined }, usage });
    this.#output.close();
  }

  fail(error: Error): void {
    this.#output.enqueue({ type: "error", error });
    this.#output.close();
  }
}

/** The requests that the test has not taken yet. */
export const modelCalls: ModelCall[] = [];
export const nextModelCall = () => until(() => modelCalls.shift(), "the model is asked");

export const model = new MockLanguageModelV3({
  // Otherwise the SDK would download attached files.
  supportedUrls: { "*/*": [/.*/] },
  doStream: async (request) => ({
    stream: new ReadableStream({ start: (output) => void modelCalls.push(new ModelCall(request, output)) }),
  }),
});

/** The refunds that the test has not taken yet. */
export const refunds: { user: string; order: string; key: string; finish(): void }[] = [];
export const nextRefund = () => until(() => refunds.shift(), "the tool runs");

export async function refund(user: string, order: string, key: string): Promise<string> {
  const { promise, resolve } = deferred();
  refunds.push({ user, order, key, finish: resolve });

  await promise;
  return `Order ${order} is refunded.`;
}
