import {
  numberLine,
  POLL_ACCEPT,
  type PolledMessage,
  REFUSED_CODE,
} from "../channels/protocol/extensions.js";
import { toBytes, toCharacters } from "./text.js";
import { after } from "./timer.js";
import { revokedCode, type SocketLike } from "./transport.js";

/** Maximum messages in a request. Servers limit their number. */
const linesMax = 20;
/** Maximum characters in a request with several messages. A character has up to three bytes, and nginx accepts 1 MB by default. */
const bodyLengthMax = 300_000;
/** Maximum characters of a request that outlives its page. Browsers allow 64 KiB for all such requests of a page together. */
const keepaliveLengthMax = 8_000;
/** Milliseconds that the last requests of a session may take. */
const closingMs = 3_000;

/** The `status` in the body of an answer. */
const ok = 200;
const noMessages = 204;
const newSession = 410;

interface PollAnswer {
  readonly status: number;
  readonly token?: string;
  readonly messages?: readonly PolledMessage[];
  /** Whether the session understands numbered lines. */
  readonly numbered?: boolean;
  /** The reason of a refused connection. */
  readonly refused?: string;
  /** The close code of a session whose token is revoked. */
  readonly code?: number;
}

/** One session of long polling, with the interface of a `WebSocket`. */
export class LongPoll implements SocketLike {
  onopen: SocketLike["onopen"] = null;
  onmessage: SocketLike["onmessage"] = null;
  onerror: SocketLike["onerror"] = null;
  onclose: SocketLike["onclose"] = null;
  readonly #url: string;
  readonly #headers: Record<string, string> = { "content-type": "application/x-ndjson", accept: POLL_ACCEPT };
  readonly #polls = new AbortController();
  readonly #posts = new AbortController();
  readonly #unsent: string[] = [];
  /** The token of the session. Empty until the server has opened one. */
  #session = "";
  /** Resolves when everything that was sent is posted, or has failed. */
  #posted = Promise.resolve();
  /** The characters of the latest post, until it has succeeded. */
  #postedLength = 0;
  /** The number of the next line. 0 if the server doesn't support numbers. */
  #number = 0;

  constructor(url: string, token: string) {
    this.#url = url.replace(/^ws/, "http").replace("/websocket?", "/longpoll?");
    if (token) this.#headers["x-phoenix-authtoken"] = toCharacters(toBytes(token));

    // Chromium aborts the poll of a page that is left, and fires `pagehide` in the same turn. The page can still post then.
    this.#poll().catch((cause) => after(0, () => this.#fail(cause)));
  }

  /** Posts the messages of one turn together, and one request after the other. */
  send(data: string | Uint8Array): void {
    this.#unsent.push(typeof data === "string" ? data : btoa(toCharacters(data)));
    this.#posted = this.#posted.then(() => this.#postUnsent());
  }

  /** Posts what waits for an earlier request, which it may overtake. For a page that is left, and will see no more answers. */
  postAtOnce(): void {
    // A larger request ends with its page. A deletion must not arrive without the paste before it.
    if (this.#postedLength > keepaliveLengthMax) return;

    const hurried = this.#postUnsent();
    this.#posted = this.#posted.then(() => hurried);
  }

  /** Stops polling. As with a WebSocket, what was sent before can still arrive. */
  close(): void {
    this.#polls.abort();
    const cancel = after(closingMs, () => this.#posts.abort());
    void this.#posted.then(cancel);
  }

  /**
   * Posts the `phx_leave` messages of a closed session. The server cannot see that a client has stopped polling, and would keep its
   * channels and presences for many seconds. Resolves with whether the server has answered.
   */
  async leave(messages: readonly string[]): Promise<boolean> {
    if (messages.length === 0) return true;
    await this.#posted;

    const deadline = new AbortController();
    const cancel = after(closingMs, () => deadline.abort());
    return this.#post(deadline.signal, messages)
      .then((answer) => answer.status < 500)
      .catch(() => false)
      .finally(cancel);
  }

  async #poll(): Promise<void> {
    const { signal } = this.#polls;
    const first = await this.#request(signal);
    if (first.refused !== undefined) return this.#fail(first.refused, REFUSED_CODE);

    expectStatus(first, newSession);
    this.#session = first.token ?? "";
    if (first.numbered) this.#number = 1;
    this.onopen?.();

    while (!signal.aborted) {
      const answer = await this.#request(signal);
      expectStatus(answer, ok, noMessages);
      this.#session = answer.token ?? this.#session;
      for (const message of answer.messages ?? []) this.onmessage?.({ data: dataOf(message) });
    }
  }

  async #postUnsent(): Promise<void> {
    const lines = this.#unsent.splice(0, countFitting(this.#unsent));
    if (lines.length === 0) return;

    try {
      expectStatus(await this.#post(this.#posts.signal, lines), ok);
      this.#postedLength = 0;
    } catch (cause) {
      // Chromium aborts this request like the poll, although it still delivers it. In that turn, `postAtOnce` can save what waits.
      if (this.#unsent.length > 0) await new Promise<void>((resolve) => after(0, resolve));

      // Later messages must not arrive without the ones that failed.
      this.#unsent.length = 0;
      this.#fail(cause);
    }
  }

  /**
   * A small request outlives the page, in case the user is about to leave. It fails if other scripts have used up the page's allowance, and
   * browsers don't tell that from a lost answer. So it is repeated as an ordinary request, with numbers that keep it from running twice.
   */
  #post(signal: AbortSignal, lines: readonly string[]): Promise<PollAnswer> {
    const body = lines.join("\n");
    const keepalive = body.length <= keepaliveLengthMax;
    // If these lines overtook an earlier post, the session would drop that one as a repeat.
    const isNumbered = keepalive && this.#postedLength === 0 && this.#number;
    this.#postedLength = body.length;
    if (!isNumbered) return this.#request(signal, body, keepalive);

    const numbered = lines.map((line) => numberLine(line, this.#number++)).join("\n");
    return this.#request(signal, numbered, true).catch(() => this.#request(signal, numbered));
  }

  async #request(signal: AbortSignal, body?: string, keepalive = false): Promise<PollAnswer> {
    const url = this.#session ? `${this.#url}&token=${encodeURIComponent(this.#session)}` : this.#url;
    const post = body && { method: "POST", body, keepalive };
    const response = await fetch(url, { headers: this.#headers, signal, ...post });
    // The error page of a proxy is not JSON.
    const json = await response.json().catch((cause) => {
      throw response.ok ? cause : new Error(`status ${response.status}`);
    });

    const answer = json as PollAnswer; // The protocol has no other answers.
    if (answer.code === revokedCode) this.#fail("", revokedCode);
    return answer;
  }

  #fail(cause: unknown, code?: number): void {
    if (this.#polls.signal.aborted) return;

    this.close();
    this.onclose?.({ code, reason: String(cause) });
  }
}

function dataOf(message: PolledMessage): string | ArrayBuffer {
  if (typeof message === "string") return message;

  // `Uint8Array.from` takes seven times as long.
  const characters = atob(message.binary);
  return new Uint8Array(characters.length).map((_, index) => characters.charCodeAt(index)).buffer;
}

/** How many of the lines go into the next request. The first one always does. */
function countFitting(lines: readonly string[]): number {
  let count = 0;
  let length = 0;

  for (const line of lines.slice(0, linesMax)) {
    length += line.length;
    if (length <= bodyLengthMax) count++;
  }
  return Math.max(count, 1);
}

function expectStatus({ status }: PollAnswer, ...expected: number[]): void {
  if (!expected.includes(status)) throw new Error(`status ${status}`);
}
