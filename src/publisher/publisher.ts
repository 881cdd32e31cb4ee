import type { Revocation } from "../auth/auth-options.js";
import { givenNamesOf } from "../auth/revocation-names.js";
import type { ChannelsOf, EventOf, PayloadOf, RoomAt } from "../channels/channel-contract.js";
import type { CheckedTopic, TopicsOf } from "../channels/checked-topic.js";
import type { HistoryPage } from "../history/node-history.js";
import type { CallOptions, RoomHandle } from "../rooms/room-types.js";
import { callingTask } from "../shared/calling-task.js";
import { OptionalPromise } from "../shared/optional-promise.js";
import { toSendable } from "../shared/sendable.js";
import { PublishError } from "./publish-error.js";
import { type PublisherOptions, type RequestOptions, requester } from "./requests.js";

/** A room remembers a call for 120 s. The rest is left for the last attempt to reach it. */
const CALL_RETRY_MS = 90_000;

/** An application without declared types: any topic, event and payload. */
export interface AnyApp {
  readonly types?: { readonly "*": { readonly sends: never } };
}

/** The HTTP API carries JSON only. */
type JsonPayloadOf<Channels, Topic, Event> = Exclude<PayloadOf<Channels, Topic, Event>, Uint8Array>;

type MessagesOf<Channels, Topic, Event = EventOf<Channels, Topic>> = Event extends string
  ? { readonly topic: Topic; readonly event: Event; readonly payload: JsonPayloadOf<Channels, Topic, Event> }
  : never;

/** A message for `broadcastAll`: a topic of the application, with one of its events. */
export type PublisherMessage<App = AnyApp, Channels = ChannelsOf<App>> = {
  [Pattern in keyof Channels]: MessagesOf<Channels, TopicsOf<Pattern>>;
}[keyof Channels];

/** Options of `broadcast` and `broadcastAll`. */
export interface BroadcastOptions extends RequestOptions {
  /**
   * Calls with the same key and the same messages are done once. Give the id of the job if your queue can run it twice. Default: a
   * random key, which covers the retries of this call.
   */
  readonly idempotencyKey?: string | undefined;
}

/** Calls the HTTP API. Each method rejects with a {@link PublishError} if the API refuses the request, or after the last retry. */
export interface Publisher<App = AnyApp> {
  /**
   * Sends an event to all clients in a topic. Resolves when a node has accepted it, and stored it if the topic has history for it.
   *
   * @example
   * ```ts
   * await publisher.broadcast("chat:lobby", "said", { body: "Hello!" });
   * ```
   */
  broadcast<Topic extends string, Event extends EventOf<ChannelsOf<App>, Topic>>(
    topic: CheckedTopic<ChannelsOf<App>, Topic>,
    event: Event,
    payload: JsonPayloadOf<ChannelsOf<App>, Topic, Event>,
    options?: BroadcastOptions,
  ): Promise<void>;
  /**
   * Sends up to 100 messages in one request. If one of them is invalid or forbidden, none is sent.
   *
   * @example
   * ```ts
   * await publisher.broadcastAll([
   *   { topic: "chat:red", event: "said", payload: { body: "You win." } },
   *   { topic: "chat:blue", event: "said", payload: { body: "You lose." } },
   * ]);
   * ```
   */
  broadcastAll(messages: readonly PublisherMessage<App>[], options?: BroadcastOptions): Promise<void>;
  /**
   * Reads the history of a topic, as `endpoint.history` does. Default of `since`: `"-50"`.
   *
   * @example
   * ```ts
   * const { messages } = await publisher.history("chat:lobby", "-10");
   * ```
   */
  history<Topic extends string>(
    topic: CheckedTopic<ChannelsOf<App>, Topic>,
    since?: string,
    options?: RequestOptions,
  ): Promise<HistoryPage>;
  /**
   * The room of a topic, as `endpoint.room` returns it. Retries of a call are deduplicated. `signal` aborts all requests of this handle. It
   * needs a key; the token of a user is refused.
   *
   * @example
   * ```ts
   * await publisher.room("poll:lunch").call("vote");
   * ```
   */
  room<Topic extends string>(
    topic: CheckedTopic<ChannelsOf<App>, Topic>,
    options?: RequestOptions,
  ): RoomHandle<RoomAt<ChannelsOf<App>, Topic>>;
  /**
   * Closes all connections with this socket id.
   *
   * @example
   * ```ts
   * await publisher.disconnect("user:ada");
   * ```
   */
  disconnect(socketId: string, options?: RequestOptions): Promise<void>;
  /**
   * Revokes tokens, as `endpoint.revoke` does. Resolves when a node has accepted the revocation, or with `wait: true`, when it is stored.
   *
   * @example
   * ```ts
   * await publisher.revoke({ user: "ada" });
   * ```
   */
  revoke(revocation: Revocation, options?: RequestOptions & { readonly wait?: boolean }): Promise<void>;
}

interface Message {
  readonly topic: string;
  readonly event: string;
  readonly payload: unknown;
}

/**
 * Creates a publisher. `App` is the type of your socket or endpoint; with it, the compiler checks topics, events and payloads. The
 * publisher has no connection and no state, so it can be created anywhere, and needs no cleanup.
 *
 * @example
 * ```ts
 * import { createPublisher } from "simurgh/publisher";
 *
 * const publisher = createPublisher<typeof app>({
 *   url: "https://example.com/api",
 *   key: process.env.API_KEY,
 * });
 *
 * await publisher.broadcast("chat:lobby", "said", { body: "Hello!" });
 * ```
 */
export function createPublisher<App = AnyApp>(options: PublisherOptions): Publisher<App>;
export function createPublisher<App = AnyApp>(options: PublisherOptions, extra?: unknown): Publisher<App> {
  if (extra === Object(extra))
    throw new TypeError("createPublisher has too many arguments: put all options into the first");

  const request = requester(options);

  async function broadcastAll(messages: readonly Message[], given: BroadcastOptions = {}): Promise<void> {
    if (messages.length === 0) return;

    const { signal, idempotencyKey = randomKey() } = given;
    const body = { messages: messages.map(toJsonMessage) };

    await request({ path: "broadcast", body, idempotencyKey, signal });
  }

  function room(topic: string, { signal }: RequestOptions = {}) {
    async function call(
      action: string,
      payload: unknown,
      { id = randomKey(), assigns, only }: CallOptions = {},
    ) {
      // The room's load would otherwise wait for the final task that waits for this call.
      const finalTask = callingTask.get();
      const body = {
        action,
        payload: toPayload(payload),
        assigns: assigns && toSendable(assigns, { root: "assigns" }),
        only,
        finalTask,
      };
      const retries = { idempotencyKey: id, retryForMs: CALL_RETRY_MS };
      const path = topicPath("call", topic);
      return request({ path, body, ...retries, resultField: "status", signal });
    }

    return {
      call: (action: string, payload?: unknown, given?: CallOptions): Promise<unknown> =>
        OptionalPromise.of(call(action, payload, given), (error) =>
          console.error("simurgh: call failed, and nobody awaits it", { topic, action, error }),
        ),

      async state() {
        try {
          const path = topicPath("state", topic);
          return (await request<{ state: unknown }>({ path, resultField: "state", signal })).state;
        } catch (error) {
          if (error instanceof PublishError && error.code === "no_room") return undefined;
          throw error;
        }
      },
    };
  }

  return {
    // The types of a room only restrict the callers.
    room: room as Publisher<App>["room"],

    broadcast: (topic, event, payload, given) => broadcastAll([{ topic, event, payload }], given),

    // The compiler cannot see the fields of messages before it knows `App`.
    broadcastAll: (messages, given) => broadcastAll(messages as readonly Message[], given),

    async history(topic, since = "-50", { signal } = {}) {
      const path = topicPath("history", topic, { since });
      return request<HistoryPage>({ path, resultField: "messages", signal });
    },

    async disconnect(id, { signal } = {}) {
      await request({ path: "disconnect", body: { id }, signal });
    },

    async revoke(revocation, { signal, wait } = {}) {
      const route = wait ? { path: "revoke?wait=true", resultField: "stored" } : { path: "revoke" };
      await request({ ...route, body: withAllNames(revocation), signal });
    },
  };
}

/** Proxies such as nginx decode and merge the slashes in a path. So a topic with a slash is also sent in the query, which they keep. */
function topicPath(route: string, topic: string, params: Readonly<Record<string, string>> = {}): string {
  if (/\p{Surrogate}/u.test(topic))
    throw new TypeError("the topic contains half of a surrogate pair, which no URL can carry");

  const query = new URLSearchParams(params);
  // In a path, `..` could lead to another route.
  const hasDotSegment = topic.split("/").some((segment) => segment === "." || segment === "..");
  if (hasDotSegment || topic.includes("/")) query.set("topic", topic);

  const path = hasDotSegment ? route : `${route}/${encodeURIComponent(topic)}`;
  return String(query) === "" ? path : `${path}?${query}`;
}

/** Leaves out other fields, to which the API may give a meaning. */
function toJsonMessage({ topic, event, payload }: Message): Message {
  return { topic, event, payload: toPayload(payload) };
}

function toPayload(payload: unknown): unknown {
  // JSON would turn bytes into an object with a key for each of them.
  if (ArrayBuffer.isView(payload) || payload instanceof ArrayBuffer) {
    throw new TypeError("the HTTP API accepts a JSON object as the payload, not bytes");
  }
  return payload === undefined ? undefined : toSendable(payload);
}

/** `crypto.randomUUID` is missing in pages without TLS. */
function randomKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** JSON would drop a user whose id is undefined, and the time alone would revoke everyone. The API refuses null. */
function withAllNames(revocation: Revocation): object {
  // They can be getters of a class.
  const { user, socketId, tokenId, issuedBefore } = revocation;
  const sent = JSON.parse(JSON.stringify({ ...revocation, user, socketId, tokenId, issuedBefore }));
  if ((sent.user ?? sent.socketId ?? sent.tokenId) !== undefined) return sent;

  return Object.fromEntries(givenNamesOf(revocation).map((name) => [name, sent[name] ?? null]));
}
