import { ChannelError, reasonOf } from "./errors.js";
import { after } from "./timer.js";

/** In this time, each failure is logged once, and at most `warningsMax` different ones. */
const quietMs = 10_000;
const warningsMax = 10;

/** The promise of a push. It knows whether the application has used it: `await`, `catch` and `Promise.all` all call a subclass's `then`. */
export class PushReply extends Promise<unknown> {
  isHandled = false;

  // biome-ignore lint/suspicious/noThenProperty: it is a promise
  override then<Resolved = unknown, Rejected = never>(
    resolved?: ((value: unknown) => Resolved | PromiseLike<Resolved>) | null,
    rejected?: ((reason: unknown) => Rejected | PromiseLike<Rejected>) | null,
  ): Promise<Resolved | Rejected> {
    this.isHandled = true;
    return super.then(resolved, rejected);
  }

  /** Like `catch`, for the client itself. It does not count as handling a failure. */
  observe(failed: (error: unknown) => void = () => {}): Promise<unknown> {
    return super.then(undefined, failed);
  }
}

/** Logs the failed pushes that nobody handles. They never become unhandled rejections, which would end a Node process. */
export class PushWarnings {
  readonly #logged = new Set<string>();
  #quietUntilMs = 0;

  watch(reply: PushReply, topic: string, event: string): PushReply {
    void reply.observe((error) => {
      // The application knows of a push that it has aborted itself.
      if (reply.isHandled || Object(error).name === "AbortError") return;

      const message = `push ${event}: ${reasonOf(error)}`;
      // `await` calls `then` only in a later microtask.
      after(0, () => reply.isHandled || this.#warn(topic ? `${message} (in ${topic})` : message));
    });
    return reply;
  }

  /** The reply to a push that has no topic to go to. */
  refuse(topic: string, event: string, reason: string): PushReply {
    const error = new ChannelError(`push ${event}`, "closed", { reason });
    return this.watch(new PushReply((_resolve, reject) => reject(error)), topic, event);
  }

  #warn(message: string): void {
    if (Date.now() >= this.#quietUntilMs) {
      this.#quietUntilMs = Date.now() + quietMs;
      this.#logged.clear();
    }
    if (this.#logged.has(message) || this.#logged.size >= warningsMax) return;

    this.#logged.add(message);
    console.warn(`simurgh: ${message}; handle it with await or .catch()`);
  }
}
