import type { AttachedChannel } from "../channels/attachment.js";
import { HandlerContext } from "../channels/handler-context.js";
import { refuseExtra } from "../options/option-checks.js";
import { SimurghError } from "../shared/errors.js";
import type { JsonObject } from "../shared/json.js";
import { ChannelPresence } from "./channel-presence.js";
import type { NodePresence, PresenceRegistry } from "./node-presence.js";
import type {
  AsyncPresenceOptions,
  Presence,
  PresenceChannel,
  PresenceOptions,
  PresencePageRequest,
  PresenceResult,
  Presences,
} from "./presence-types.js";
import { type ErasedOptions, type PresenceSettings, resolveSettings } from "./settings.js";

/**
 * Defines a presence, for the option `presence` of endpoints. `Meta` is the type of the JSON object that describes each
 * presence. Throws `endpoint_config_invalid` for invalid options.
 *
 * @example
 * ```ts
 * const viewers = presence<{ device: string }>({ leaveDelayMs: 5_000 });
 *
 * createEndpoint({ sockets: { "/socket": app }, presence: viewers });
 * ```
 */
export function presence<Meta extends object = JsonObject, Extra extends object = object>(
  options?: PresenceOptions<Meta, Extra>,
): Presence<Meta, Presences<Meta, Extra>>;
export function presence<Meta extends object = JsonObject, Extra extends object = object>(
  options: AsyncPresenceOptions<Meta, Extra>,
): Presence<Meta, Promise<Presences<Meta, Extra>>>;
export function presence(options: object = {}, extra?: unknown): object {
  refuseExtra("presence", extra);

  // The overloads check the types of the options.
  return new PresenceDefinition(resolveSettings(options as ErasedOptions));
}

type Where = string | PresenceChannel;

/** The arguments after the channel. */
type KeyAndMeta =
  | readonly [key: string, meta: unknown]
  | readonly [topic: string, key: string, meta: unknown];
type JustKey = readonly [key: string] | readonly [topic: string, key: string];

/** A presence without the types of the application. */
export class PresenceDefinition {
  readonly settings: PresenceSettings;
  readonly #running = new Set<NodePresence>();

  constructor(settings: PresenceSettings) {
    this.settings = settings;
  }

  get name(): string {
    return this.settings.name;
  }

  attach(node: NodePresence): () => void {
    this.#running.add(node);
    return () => void this.#running.delete(node);
  }

  track(ch: PresenceChannel, ...rest: KeyAndMeta): PresenceResult {
    const channel = HandlerContext.channelOf(ch);
    const [topic, key, meta] = rest.length === 3 ? rest : [channel.topic, ...rest];
    return this.at(ch).track(channel, topic, key, meta);
  }

  update(ch: PresenceChannel, ...rest: KeyAndMeta): PresenceResult {
    const channel = HandlerContext.channelOf(ch);
    const [topic, key, change] = rest.length === 3 ? rest : [channel.topic, ...rest];
    return this.at(ch).update(channel, topic, key, change);
  }

  untrack(ch: PresenceChannel, ...rest: JustKey): void {
    const channel = HandlerContext.channelOf(ch);
    const [topic, key] = rest.length === 2 ? rest : [channel.topic, rest[0]];
    this.at(ch).untrack(channel, topic, key);
  }

  pushState(ch: PresenceChannel): void {
    const channel = HandlerContext.channelOf(ch);
    channel.requireJoined("pushState");

    const node = this.at(ch);
    for (const [other, { topics, settings }] of presencesOf(ch) ?? []) {
      const isApart = other === this || (settings.isSetByClients && !getsPhoenixEvents(channel));
      const sharesTopic = !isApart && topics.count(channel.topic).metas > 0;
      if (sharesTopic) node.warnOfOther(channel.topic);
    }

    node.pushState(channel);
  }

  list(where: Where): unknown {
    return this.#nodeFor(where).list(topicOf(where));
  }

  getByKey(where: Where, key: string): unknown {
    return this.#nodeFor(where).getByKey(topicOf(where), key);
  }

  page(where: Where, request?: PresencePageRequest): unknown {
    return this.#nodeFor(where).page(topicOf(where), request);
  }

  count(where: Where): unknown {
    return this.#nodeFor(where).count(topicOf(where));
  }

  /** The node of an endpoint or a channel. Throws `endpoint_state` if the endpoint does not have this presence. */
  at(endpoint: object): NodePresence {
    const node = presencesOf(endpoint)?.get(this);
    if (node === undefined) throw this.#unavailable("it is missing from the endpoint's `presence` option");
    return node;
  }

  #nodeFor(where: Where): NodePresence {
    return typeof where === "string"
      ? this.#onlyRunningNode()
      : this.at(HandlerContext.channelOf(where).context);
  }

  /** A topic alone names no endpoint, so exactly one may be running. */
  #onlyRunningNode(): NodePresence {
    const [node] = this.#running;
    if (node === undefined) throw this.#unavailable("no endpoint with it is running");
    if (this.#running.size > 1)
      throw this.#unavailable("several endpoints run it: select one with at(endpoint)");

    return node;
  }

  #unavailable(why: string): SimurghError {
    return new SimurghError("endpoint_state", `presence "${this.name}": ${why}`);
  }
}

/** Checks that a value was returned by `presence(…)`. Throws a TypeError otherwise. */
export function definitionOf(value: object): PresenceDefinition {
  if (value instanceof PresenceDefinition) return value;
  throw new TypeError("expected a presence that presence(…) returned, from this copy of simurgh");
}

/** Whether a client gets the presence that clients set as `presence_state` and `presence_diff`. */
export function getsPhoenixEvents({ session, callbacks }: AttachedChannel): boolean {
  return session.clientName === undefined || callbacks.presence?.isListedUnasked === true;
}

/** The presences of an endpoint, or of the endpoint of `ch`. */
function presencesOf(owner: object): PresenceRegistry | undefined {
  if (owner instanceof HandlerContext)
    return HandlerContext.channelOf(owner).attachment(ChannelPresence)?.presences;

  // Endpoints have this property, other objects do not.
  return (owner as { readonly presences?: PresenceRegistry }).presences;
}

function topicOf(where: Where): string {
  return typeof where === "string" ? where : where.topic;
}
