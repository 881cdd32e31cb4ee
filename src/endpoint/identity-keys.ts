import { createHmac } from "node:crypto";
import type { Broadcast } from "../channels/delivery/broadcast.js";
import type { PubSub, Subscriber } from "../channels/delivery/pubsub.js";
import { Ids } from "../rooms/room-context.js";
import { IDENTITY_KEY } from "../rooms/storage/system-keys.js";
import { readSystemRecord, writeSystemRecord } from "../rooms/storage/system-records.js";
import type { RoomStore } from "../rooms/store.js";
import type { Cancel, Clock } from "../shared/clock.js";
import type { Random } from "../shared/random.js";
import type { IdentitySigner } from "../sockets/identity.js";

const TOPIC = "phx_identity_keys";
/** With more than one, the clients of a node keep their identity when it first hears of an older key. */
const MADE_UP_MAX = 2;

/** The secrets that a node was given, its own first. */
export interface IdentitySecrets {
  /** Other nodes have these too. */
  readonly shared: readonly string[];
  /** Whether the next start has them too. */
  readonly isLasting: boolean;
}

interface KeysContext {
  readonly pubsub: Pick<PubSub, "subscribe" | "unsubscribe" | "sendToOthers" | "watch" | "engine">;
  readonly clock: Clock;
  readonly random: Random;
}

/**
 * The keys that keep clients from testing a guess of their assigns. An identity lasts only as long as one of them. So a node without a
 * secret makes up a key, and finds those of other nodes in its store, or over its engine.
 */
export class IdentityKeys implements IdentitySigner, Subscriber {
  readonly #secrets: IdentitySecrets;
  readonly #context: KeysContext;
  /** Each begins with its time, so they are sorted by age. */
  #madeUp: readonly string[] = [];
  #keys: readonly Buffer[] = [];
  #stopWatching: Cancel | undefined = undefined;

  constructor(secrets: IdentitySecrets | undefined, context: KeysContext) {
    this.#context = context;
    this.#secrets = secrets ?? { shared: [this.createName()], isLasting: true };
    this.#add(this.#secrets.shared.length > 0 ? [] : [this.#makeUp()]);
  }

  sign(text: string): string[] {
    return this.#keys.map((key) => createHmac("sha256", key).update(text).digest("base64url"));
  }

  createName(): string {
    return Buffer.from(this.#context.random.bytes(24)).toString("base64url");
  }

  /** The first node without a lasting secret stores its key. All later ones read it, also once they have one. Rejects if the store fails. */
  async load(store: RoomStore): Promise<void> {
    const read = () => readSystemRecord<string>(store, IDENTITY_KEY);
    let stored = await read();

    if (stored === undefined && !this.#secrets.isLasting) {
      const value = this.#madeUp[0] ?? this.#makeUp();
      const ids = new Ids(this.#context.random);
      stored = (await writeSystemRecord(store, IDENTITY_KEY, undefined, { value }, ids)) ?? (await read());
    }
    if (stored === undefined) return;

    // No client has connected yet.
    this.#madeUp = [];
    this.#add([stored.value]);
  }

  async start(): Promise<void> {
    const { pubsub } = this.#context;
    if (this.#secrets.shared.length > 0 || pubsub.engine === "local") return;

    this.#stopWatching = pubsub.watch(({ type }) => {
      if (type === "node_up" || type === "engine_up") this.#send();
    });
    await pubsub.subscribe(TOPIC, this);
    this.#send();
  }

  stop(): void {
    this.#stopWatching?.();
    this.#context.pubsub.unsubscribe(TOPIC, this);
  }

  receive({ payload }: Broadcast): void {
    const { keys } = Object(payload);
    if (!Array.isArray(keys) || !keys.every((key) => typeof key === "string")) return;

    this.#add(keys);
    if (this.#madeUp.some((key) => !keys.includes(key))) this.#send();
  }

  #send(): void {
    this.#context.pubsub.sendToOthers(TOPIC, "keys", { keys: this.#madeUp });
  }

  #makeUp(): string {
    return `${new Date(this.#context.clock.now()).toISOString()} ${this.createName()}`;
  }

  #add(madeUp: readonly string[]): void {
    this.#madeUp = [...new Set([...this.#madeUp, ...madeUp])].sort().slice(0, MADE_UP_MAX);
    // The application may sign its tokens with the same secret.
    this.#keys = [...new Set([...this.#secrets.shared, ...this.#madeUp])].map((secret) =>
      createHmac("sha256", secret).update("simurgh assigns hash").digest(),
    );
  }
}
