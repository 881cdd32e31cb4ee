import { hasBinaryField } from "./binary-field.js";
import type { Logger } from "./logger.js";
import type { Reply } from "./result.js";

/** Event names can come from clients. Beyond these limits, an event is not checked. */
const EVENTS_MAX = 1_000;
const EVENT_LENGTH_MAX = 255;

/** The fix where a payload must be JSON. */
export const ENCODE_AS_TEXT = "encode the field as text, such as base64";

type Kind = "broadcast" | "push" | "call" | "reply" | "join reply";

/** Warns if the first payload of an event has bytes in a field. Each later payload costs one lookup. */
export class BinaryFieldWarnings {
  readonly #logger: Pick<Logger, "warn">;
  readonly #fix: string;
  readonly #checked: { [Name in Kind]?: Set<string> } = {};

  constructor(
    logger: Pick<Logger, "warn">,
    fix = `send the bytes as the whole payload, or ${ENCODE_AS_TEXT}`,
  ) {
    this.#logger = logger;
    this.#fix = fix;
  }

  /** A refusal does not count as the first reply. All joins have the same event, so pass the pattern of the channel for them. */
  checkReply(kind: "reply" | "join reply", event: string, reply: Reply | undefined): void {
    if (reply?.status === "ok") this.check(kind, event, reply.response);
  }

  check(kind: Kind, event: string, payload: unknown): void {
    this.#checked[kind] ??= new Set();
    const checked = this.#checked[kind];
    if (payload === undefined || checked.has(event)) return;
    if (checked.size >= EVENTS_MAX || String(event).length > EVENT_LENGTH_MAX) return;

    checked.add(event);
    if (!hasBinaryField(payload)) return;

    this.#logger.warn(`a ${kind} has bytes in a field, which do not arrive as bytes`, {
      [kind === "join reply" ? "channel" : "event"]: event,
      fix: this.#fix,
    });
  }
}
