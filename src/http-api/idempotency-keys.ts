import { createHash } from "node:crypto";
import type { Broadcast } from "../channels/delivery/broadcast.js";
import type { PubSub, Subscriber } from "../channels/delivery/pubsub.js";
import { API_PREFIX } from "../channels/delivery/reserved-names.js";
import type { ServerCaller, UserCaller } from "./caller.js";
import { ApiFailure } from "./failure.js";

/** `started`: the messages were sent, but the history has not confirmed its own. */
export type Progress = "started" | "done";

/** A request with an `Idempotency-Key`. Digests are SHA-256, in hex. */
export interface KeyedRequest {
  /** `SERVERS`, or the digest of a user. */
  readonly owner: string;
  /** Of the caller and the key. */
  readonly keyDigest: string;
  readonly contentDigest: string;
}

/** The requests of one owner by `keyDigest`, the oldest first. */
type Records = Map<string, { readonly contentDigest: string; readonly progress: Progress }>;

/** Nodes tell each other of requests in these topics. The event is the owner, and the payload has the bytes of both digests. */
const topics: Readonly<Record<Progress, string>> = {
  started: `${API_PREFIX}started`,
  done: `${API_PREFIX}done`,
};

/** The owner of the requests of all servers. */
const SERVERS = "done";

const DIGEST_BYTES = 32;

/** Above these numbers the oldest requests are forgotten. Each user has a share, so that one cannot push out the requests of others. */
const SERVER_REQUESTS_MAX = 10_000;
const USER_REQUESTS_MAX = 1_000;
const ALL_USERS_REQUESTS_MAX = 50_000;

/** Names a request. The keys of different callers never meet. */
export function identifyRequest(
  caller: Pick<ServerCaller, "kind" | "secret"> | Pick<UserCaller, "kind" | "user">,
  idempotencyKey: string,
  path: string,
  body: Uint8Array,
): KeyedRequest {
  const contentDigest = digestOf(path, body);
  if (caller.kind === "server")
    return { owner: SERVERS, keyDigest: digestOf(caller.secret, idempotencyKey), contentDigest };

  // A user may renew the token between two attempts.
  const owner = digestOf(caller.user);
  return { owner, keyDigest: digestOf(owner, idempotencyKey), contentDigest };
}

/** Remembers the requests with an `Idempotency-Key` that any node of the cluster has received. */
export class IdempotencyKeys implements Subscriber {
  readonly #pubsub: PubSub;
  readonly #ofServers: Records = new Map();
  /** By owner. The user who has been silent for the longest time is first. */
  readonly #ofUsers = new Map<string, Records>();
  #userRequests = 0;

  constructor(pubsub: PubSub) {
    this.#pubsub = pubsub;
    for (const topic of Object.values(topics)) pubsub.subscribe(topic, this);
  }

  /** Undefined: the request is new. Throws an `ApiFailure` if another request had the same key. */
  progressOf({ owner, keyDigest, contentDigest }: KeyedRequest): Progress | undefined {
    const records = owner === SERVERS ? this.#ofServers : this.#ofUsers.get(owner);
    const known = records?.get(keyDigest);

    if (known !== undefined && known.contentDigest !== contentDigest) {
      throw new ApiFailure(422, "idempotency_key_reused", "another request had this Idempotency-Key");
    }
    return known?.progress;
  }

  /** Remembers a request, here and on the other nodes. */
  record(request: KeyedRequest, progress: Progress): void {
    this.#remember(request, progress);

    const digests = Buffer.from(request.keyDigest + request.contentDigest, "hex");
    this.#pubsub.broadcast(topics[progress], request.owner, digests, this);
  }

  receive({ topic, event: owner, content }: Broadcast): void {
    if (typeof content === "string" || content.length !== 2 * DIGEST_BYTES) return;

    const digests = Buffer.from(content);
    const keyDigest = digests.toString("hex", 0, DIGEST_BYTES);
    const contentDigest = digests.toString("hex", DIGEST_BYTES);
    this.#remember({ owner, keyDigest, contentDigest }, topic === topics.done ? "done" : "started");
  }

  #remember(request: KeyedRequest, progress: Progress): void {
    const { owner } = request;
    if (owner === SERVERS) {
      addRecord(this.#ofServers, SERVER_REQUESTS_MAX, request, progress);
      return;
    }

    const records = this.#removeUser(owner);
    addRecord(records, USER_REQUESTS_MAX, request, progress);
    this.#ofUsers.set(owner, records);
    this.#userRequests += records.size;

    for (const oldest of this.#ofUsers.keys()) {
      if (this.#userRequests <= ALL_USERS_REQUESTS_MAX) break;
      this.#removeUser(oldest);
    }
  }

  #removeUser(owner: string): Records {
    const records: Records = this.#ofUsers.get(owner) ?? new Map();
    this.#ofUsers.delete(owner);
    this.#userRequests -= records.size;
    return records;
  }
}

function addRecord(records: Records, sizeMax: number, request: KeyedRequest, progress: Progress): void {
  const { keyDigest, contentDigest } = request;
  // Two nodes can work on one request, so `started` can arrive after `done`.
  if (records.get(keyDigest)?.progress === "done") return;
  records.set(keyDigest, { contentDigest, progress });

  const [oldest] = records.keys();
  if (records.size > sizeMax && oldest !== undefined) records.delete(oldest);
}

function digestOf(...fields: readonly (string | Uint8Array)[]): string {
  const hash = createHash("sha256");
  for (const field of fields) hash.update(field).update("\n");
  return hash.digest("hex");
}
