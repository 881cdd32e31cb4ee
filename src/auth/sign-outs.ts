import type { PubSub } from "../channels/delivery/pubsub.js";
import type { Clock } from "../shared/clock.js";
import type { ReportError } from "../shared/error-hook.js";
import { plainMessageOf, SimurghError } from "../shared/errors.js";
import type { Logger } from "../shared/logger.js";
import { pause } from "../shared/pause.js";
import type { Revocation } from "./auth-options.js";
import { type Entrance, Entrances, type GapKind, kindsOf } from "./entrances.js";
import { FROZEN_MS } from "./freeze-watch.js";
import { PeerGaps } from "./peer-gaps.js";
import { type ReadRevocation, readRevocation } from "./read-revocation.js";
import {
  allBuckets,
  fingerprintKey,
  isApplicationKey,
  type Revocable,
  type RevocationEntry,
  type Revocations,
  type RevocationTable,
  type SocketNames,
  UNNAMED_KEY,
} from "./revocation-table.js";

/** A clock that differs by more must not revoke the tokens that other nodes sign next. */
const SMALL_LEAD_MS_MAX = 1_000;

/** An issuer may round its time up to a whole second. */
const ISSUE_ROUNDING_S = 1;

/** By then, a node has closed the connections that a revocation ends, or it will notice that it was frozen. */
const CLOSING_MS = FROZEN_MS + 200;

const OTHER_SUBJECT =
  "a socket's user function returns the revoked name for a token with another sub, so other entrances may accept that user's tokens. If you meant this user, revoke their sub. If not, give that function's results a prefix";

const NO_ENTRANCES =
  "no node has told this process where tokens are accepted, so this socket's may still work: revoke the user or the tokenId instead, or use a publisher";

const NO_AUTH =
  "no socket here or on a linked node has auth, so connect may still admit these tokens: move the check into auth, or use endpoint.disconnect and refuse the client in connect. For another application's tokens, use a publisher";

export interface SignOutContext {
  /** The time of the cluster, and how far the clock of this node is ahead of it. */
  readonly clock: Clock & { readonly aheadMs?: number };
  readonly pubsub: PubSub;
  readonly logger: Logger;
  readonly reportError: ReportError;
  /** The cause and the fix, if a restart would undo a revocation and nobody has accepted that. */
  readonly whyStoreIsUnfit?: (() => string | undefined) | undefined;
  /** Whether a socket of this node has `connect`, where the application may check tokens itself. */
  readonly hasConnect: boolean;
  readonly onRevoked?: (() => void) | undefined;
}

/** See `EndpointAuth`. */
interface NodeRevocations {
  readonly revocations: RevocationTable;
  readonly isStopped: boolean;
  add(revocations: Revocations): boolean;
  share(revocations: Revocations): Promise<void>;
}

/** The names that a socket or the HTTP API gives a client. */
interface NamesAt extends SocketNames, Pick<Entrance, "namesUsers"> {
  readonly path: string;
}

/** Turns the application's sign-outs into revocations, and applies them to a token at an entrance. */
export class SignOuts {
  readonly entrances = new Entrances(() => {
    this.peerGaps.tell();
    // Users may have been revoked before the first token without one arrives.
    this.reportOwnGaps({ entries: this.#auth.revocations.entriesOf(allBuckets) });
  });
  readonly peerGaps: PeerGaps;
  /** The sign-outs that wait for `peerGaps.heard`. */
  undecidedCount = 0;
  readonly #auth: NodeRevocations;
  readonly #context: SignOutContext;
  /** What `#passOn` has added, and the other nodes don't have yet. */
  readonly #unshared: RevocationEntry[] = [];
  /** The latest time of the users' sign-outs that wait for `#revokeUnnamed`. 0: none waits. */
  #unnamedBeforeS = 0;
  #unnamedStored = Promise.resolve();

  constructor(auth: NodeRevocations, context: SignOutContext) {
    this.#auth = auth;
    this.#context = context;
    this.peerGaps = new PeerGaps(context.pubsub, context.clock, () =>
      this.entrances.count > 0 ? this.entrances.gaps : undefined,
    );
  }

  /** Revokes tokens on all nodes at once. Throws `revocation_invalid`. Returns the error that it has reported, if it misses tokens. */
  revoke(revocation: Revocation): SimurghError | undefined {
    const read = this.#read(revocation);
    void this.#auth.share(read);
    this.#reportUnfitStore();

    const missed = this.#reportMissed(read);
    // The log has a failure.
    if (missed === undefined) this.#holdOrFail(read).catch(() => {});
    return missed;
  }

  /** Like `revoke`. Resolves when the revocation is stored and in effect, and a new token is valid. It is never an unhandled rejection. */
  revokeAndWait(revocation: Revocation): Promise<void> {
    const read = this.#read(revocation);

    const stored = this.#auth.share(read);
    const done = this.#confirm(read, stored, this.#reportUnfitStore());
    // The log has the failure.
    done.catch(() => {});
    return done;
  }

  async #confirm(
    read: ReadRevocation,
    stored: Promise<void>,
    unfit: SimurghError | undefined,
  ): Promise<void> {
    const { clock } = this.#context;
    const closedAtMs = clock.now() + CLOSING_MS;
    const known = this.#reportMissed(read);
    let missed: SimurghError | undefined;
    try {
      [, missed] = await Promise.all([stored, known ?? this.#holdOrFail(read)]);
    } finally {
      // The revocation is in effect either way, so the caller may go on to sign a token. This node signs by its own clock.
      const validFromMs = read.validFromMs - Math.min(this.#smallLeadMs, 0);
      const leftMs = Math.max(validFromMs, closedAtMs) - clock.now();
      if (leftMs > 0 && !this.#auth.isStopped) await pause(clock, leftMs);
    }

    const failure = missed ?? this.#otherSubjectOf(read) ?? unfit;
    if (failure !== undefined) throw failure;
  }

  /** The node that has met such a token has reported it. */
  #otherSubjectOf({ user }: ReadRevocation): SimurghError | undefined {
    if (user === undefined || !this.peerGaps.hasOtherSubject(user)) return undefined;
    return new SimurghError("revocation_incomplete", OTHER_SUBJECT);
  }

  /** Resolves with the error that it has reported, if another node can't apply a revocation. Rejects if the store fails. */
  async #holdOrFail(read: Revocations): Promise<SimurghError | undefined> {
    const mayLackAuth = this.#context.hasConnect && this.entrances.count === 0;
    if (kindsOf(read.entries).length === 0 && !mayLackAuth) return undefined;

    const ofUser = read.entries.find(({ key }) => isApplicationKey("user", key));
    this.#unnamedBeforeS = Math.max(this.#unnamedBeforeS, ofUser?.issuedBeforeS ?? 0);
    this.undecidedCount++;
    await this.peerGaps.heard();
    this.undecidedCount--;

    const missed = this.#reportMissed(read);
    if (missed !== undefined) return missed;

    if (mayLackAuth && !this.peerGaps.knowsEntrances) return this.#reportGap([NO_AUTH]);
    if (ofUser !== undefined) return this.#revokeUnnamed().then(() => undefined);
    return this.#reportGap([this.peerGaps.knowsEntrances ? undefined : NO_ENTRANCES]);
  }

  /** No node has met a token without a user, so the sign-out doesn't fail. If one turns up, it may be that user's. */
  #revokeUnnamed(): Promise<void> {
    const entries = [{ key: UNNAMED_KEY, issuedBeforeS: this.#unnamedBeforeS }];
    // Many sign-outs at once share one entry.
    if (this.#unnamedBeforeS > 0) this.#unnamedStored = this.#auth.share({ everyoneBeforeS: 0, entries });

    this.#unnamedBeforeS = 0;
    return this.#unnamedStored;
  }

  #read(revocation: Revocation): ReadRevocation {
    // Tokens that this node has just signed have the time of its own clock.
    const read = readRevocation(revocation, this.#context.clock.now() + Math.max(this.#smallLeadMs, 0));
    this.#context.onRevoked?.();
    return read;
  }

  /** Tells the log and `onError` if an entrance of any node cannot apply these revocations. */
  #reportMissed({ entries }: Revocations): SimurghError | undefined {
    return this.#reportGap(kindsOf(entries).map((kind) => this.#gapOf(kind)));
  }

  #gapOf(kind: GapKind): string | undefined {
    return this.entrances.gaps[kind] ?? this.peerGaps.find(kind);
  }

  /** The same for revocations that this node hasn't made, and only its own entrances. */
  reportOwnGaps({ entries }: Pick<Revocations, "entries">): void {
    const { gaps } = this.entrances;
    this.#reportGap(kindsOf(entries).map((kind) => gaps[kind]));
  }

  #reportGap(reasons: readonly (string | undefined)[]): SimurghError | undefined {
    const reason = reasons.find((one) => one !== undefined);
    if (reason === undefined) return undefined;

    return this.#report("a revocation misses tokens", new SimurghError("revocation_incomplete", reason));
  }

  #reportUnfitStore(): SimurghError | undefined {
    const reason = this.#context.whyStoreIsUnfit?.();
    if (reason === undefined) return undefined;

    const message = `the revocation is in effect, but a restart can undo it: ${reason}`;
    return this.#report("a revocation has no store", new SimurghError("store_unusable", message));
  }

  #report(message: string, error: SimurghError): SimurghError {
    this.#context.logger.error(message, { reason: plainMessageOf(error) });
    this.#context.reportError(error, { kind: "auth" });
    return error;
  }

  /** How far this node's clock is ahead of the cluster's. Negative: behind. 0 if it is too wrong to be followed. */
  get #smallLeadMs(): number {
    const { aheadMs = 0 } = this.#context.clock;
    return Math.abs(aheadMs) <= SMALL_LEAD_MS_MAX ? aheadMs : 0;
  }

  /** A sign-out compares times, so it misses a token that says it was issued later. */
  checkIssueTime(issuedAtS: number | undefined): void {
    const aheadS = (issuedAtS ?? 0) - this.#context.clock.now() / 1_000;
    if (aheadS <= ISSUE_ROUNDING_S) return;

    this.#context.logger.warn(
      "the clock of a token's issuer is ahead, so a sign-out misses its newest tokens",
      {
        aheadS: Math.round(aheadS),
        fix: "synchronize the clocks of the issuer and the nodes, for example with NTP",
      },
    );
  }

  /** Without `at`, as before `connect`, only what the token itself says counts. */
  isRevoked(token: Revocable, at?: NamesAt): boolean {
    const { revocations } = this.#auth;
    if (revocations.revokes(token)) return true;
    if (at === undefined) return false;
    if (!token.subject && !at.namesUsers && revocations.revokesUnnamed(token)) return true;

    // An id names the user only if nothing else does.
    const user = at.namesUsers || !token.subject ? at.user : undefined;
    const isUserRevoked = revocations.revokesAs("user", user, token);
    if (isUserRevoked || revocations.revokesAs("socket", at.id, token)) {
      if (isUserRevoked && user && token.subject) this.#reportOtherSubject(user, at.path);
      this.#passOn(token, at.path);
      return true;
    }

    // Clients may share a token. The first socket that has told one of them from the others keeps admitting those.
    return revocations.hasFingerprint(token) && !revocations.hasFingerprint(token, at.path);
  }

  /** The application may have meant this client, so it's refused. But only a subject names a user at every entrance. */
  #reportOtherSubject(user: string, path: string): void {
    if (!this.peerGaps.hasOtherSubject(user)) this.#reportGap([`at ${path}, ${OTHER_SUBJECT}`]);
    this.peerGaps.tellOtherSubject(user);
  }

  /** Only a token's own socket knows its names, so the other entrances must learn of the token itself. */
  #passOn(token: Revocable, path: string): void {
    const { revocations } = this.#auth;
    if (revocations.hasFingerprint(token)) return;

    // A user can have any number of tokens, and a full table would sign others out.
    if (!revocations.hasSpace) {
      const fix = "revoke the token's sub or its tokenId instead, or raise auth.revocationsMax";
      if (this.entrances.count > 1)
        this.#context.logger.error("no space to tell other entrances of a revoked token", { path, fix });
      return;
    }

    const issuedBeforeS =
      (Math.ceil((token.issuedAtS ?? this.#context.clock.now() / 1_000) * 1_000) + 1) / 1_000;
    const entries = [fingerprintKey(token, path), fingerprintKey(token)].map((key) => ({
      key,
      issuedBeforeS,
    }));
    if (!this.#auth.add({ everyoneBeforeS: 0, entries })) return;

    // One sweep can find thousands.
    if (this.#unshared.length === 0) this.#context.clock.after(0, this.#shareUnshared);
    this.#unshared.push(...entries);
  }

  readonly #shareUnshared = (): void =>
    void this.#auth.share({ everyoneBeforeS: 0, entries: this.#unshared.splice(0) });
}
