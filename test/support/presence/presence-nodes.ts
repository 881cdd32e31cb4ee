import { onTestFinished } from "vitest";
import { channel } from "../../../src/channels/channel-definition.js";
import type { ChannelContext } from "../../../src/channels/channel-types.js";
import { EndpointCore } from "../../../src/endpoint/endpoint.js";
import type { AnyPresence, Presence, PresenceResult } from "../../../src/presence/presence-types.js";
import type { Json } from "../../../src/shared/json.js";
import { stop } from "../../../src/shared/result.js";
import { type AnySocket, socket } from "../../../src/sockets/socket-definition.js";
import type { AnyEvents } from "../channels/any-events.js";
import { type FakeClient, MemoryLogger, openClient } from "../channels/node.js";
import { FakeCluster } from "../engines/fake-cluster.js";
import { FakeClock } from "../fake-clock.js";

/** A channel with any types. */
export type AnyChannel = ChannelContext<Record<never, never>, { readonly [event: string]: object }>;

/** The channels of `presenceRoutes`, and the results of their presence calls. */
export interface Seen {
  readonly results: PresenceResult[];
  /** The channels that joined, in order. */
  readonly channels: AnyChannel[];
}

/**
 * Channels for any topic. A join tracks the param `who` with the meta `{at: 1}`, and pushes the state. The events `update`,
 * `track` and `untrack` call these functions, `crash` throws, and `end` stops the channel.
 */
export function presenceRoutes(people: AnyPresence, seen: Seen): AnySocket {
  // The tests use metas of any type.
  const anyPeople = people as Presence<object, unknown>;
  const users = socket();
  const whoOf = new WeakMap<object, string>();
  const record = (result: PresenceResult) => result && void seen.results.push(result);
  const room = channel<AnyEvents>()
    .join((ch, params) => {
      ch.afterJoin(() => {
        seen.channels.push(ch);
        const { who, quiet } = params as { who?: string; quiet?: boolean };
        if (who !== undefined) {
          whoOf.set(ch, who);
          record(anyPeople.track(ch, who, { at: 1 }));
        }
        if (quiet !== true) anyPeople.pushState(ch);
      });
    })
    .on("update", (ch, payload) => record(anyPeople.update(ch, whoOf.get(ch) ?? "", payload as object)))
    .on("track", (ch, payload) => {
      const { key, meta } = payload as { key: string; meta: object };
      record(anyPeople.track(ch, key, meta));
    })
    .on("untrack", (ch) => anyPeople.untrack(ch, whoOf.get(ch) ?? ""))
    .on("crash", () => {
      throw new Error("boom");
    })
    .on("end", () => stop());
  return users.channel("*", room);
}

/** A node of a cluster in memory. */
export interface PresenceNodeUnderTest {
  readonly name: string;
  readonly core: EndpointCore;
  readonly logger: MemoryLogger;
  connect(): Promise<FakeClient>;
}

/** Nodes with an in-memory engine and one fake clock. */
export class PresenceCluster {
  readonly clock = new FakeClock();
  readonly lan = new FakeCluster(this.clock, { latencyMs: 0 });
  readonly nodes: PresenceNodeUnderTest[] = [];
  readonly seen: Seen = { results: [], channels: [] };
  readonly people: AnyPresence;
  readonly #routes: AnySocket;
  #bytes = 0;

  constructor(people: AnyPresence, routes?: AnySocket) {
    this.people = people;
    this.#routes = routes ?? presenceRoutes(people, this.seen);
  }

  /** Starts a node, and stops it after the test. */
  async start(name: string): Promise<PresenceNodeUnderTest> {
    const logger = new MemoryLogger();
    const random = {
      fraction: () => 0.5,
      bytes: (length: number) => {
        this.#bytes += 1;
        return Buffer.alloc(length, this.#bytes);
      },
    };
    const core = new EndpointCore({
      name,
      host: undefined,
      sockets: {
        "/socket": { socket: this.#routes, limits: { channelsMax: 100_000, nameLengthMax: 100_000 } },
      },
      presence: [this.people],
      adapter: this.lan.createAdapter(),
      drain: { noticeMs: 0 },
      signerFor: undefined,
      clock: this.clock,
      random,
      logger,
    });
    onTestFinished(() => core.stop());
    await core.start();
    const node: PresenceNodeUnderTest = {
      name,
      core,
      logger,
      connect: () => openClient(core.mounts[0]),
    };
    this.nodes.push(node);
    return node;
  }

  /** Advances the time, and waits for pending promises. */
  async pass(ms: number): Promise<void> {
    await this.clock.advance(ms);
  }

  /** The keys of a topic on each node. */
  keys(topic: string, nodes = this.nodes): string[] {
    const { people } = this;
    return nodes.map(({ core }) => {
      const reader = people.at(core) as { page(topic: string): { presences: object } };
      return Object.keys(reader.page(topic).presences).join();
    });
  }
}

/** Replaces refs by R1, R2, … in the order in which they first appear, also in later calls. */
export function refNamer(): (messages: readonly unknown[]) => unknown[] {
  const names = new Map<string, string>();
  const name = (ref: string): string => {
    if (!/^[\w-]{16}$/.test(ref)) throw new Error(`${ref} is not a phx_ref`);
    const known = names.get(ref) ?? `R${names.size + 1}`;
    names.set(ref, known);
    return known;
  };
  return (messages) =>
    messages.map((message) =>
      JSON.parse(JSON.stringify(message), (key, value: Json) =>
        key === "phx_ref" || key === "phx_ref_prev" ? name(String(value)) : value,
      ),
    );
}
