import type { Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import { pause } from "../shared/pause.js";
import type { Revocation } from "./auth-options.js";
import { type ReadRevocation, readRevocation } from "./read-revocation.js";
import {
  fingerprintKey,
  type Revocable,
  type RevocationEntry,
  type Revocations,
  type RevocationTable,
  type SocketNames,
} from "./revocation-table.js";

/** A clock that differs by more must not revoke the tokens that other nodes sign next. */
const SMALL_LEAD_MS_MAX = 1_000;

export interface SignOutContext {
  /** The time of the cluster, and how far the clock of this node is ahead of it. */
  readonly clock: Clock & { readonly aheadMs?: number };
  readonly logger: Logger;
  readonly onRevoked?: (() => void) | undefined;
}

/** See `EndpointAuth`. */
interface NodeRevocations {
  readonly revocations: RevocationTable;
  readonly isStopped: boolean;
  add(revocations: Revocations): void;
  share(revocations: Revocations): Promise<void>;
}

/** A socket or the HTTP API, with the names that it gives a client. */
interface Entrance extends SocketNames {
  readonly path: string;
}

/** Turns the application's sign-outs into revocations, and applies them to a token at an entrance. */
export class SignOuts {
  readonly #auth: NodeRevocations;
  readonly #context: SignOutContext;
  /** Fingerprints that the other nodes don't have yet. */
  readonly #unshared: RevocationEntry[] = [];
  #hasTokensWithoutUser = false;

  constructor(auth: NodeRevocations, context: SignOutContext) {
    this.#auth = auth;
    this.#context = context;
  }

  /** Revokes tokens on all nodes at once. Throws `revocation_invalid`. */
  revoke(revocation: Revocation): void {
    void this.#auth.share(this.#read(revocation));
  }

  /** Like `revoke`. Resolves when the revocation is stored and a new token is valid. It is never an unhandled rejection. */
  revokeAndWait(revocation: Revocation): Promise<void> {
    const { clock } = this.#context;
    const read = this.#read(revocation);

    const untilValid = async (): Promise<void> => {
      // This node signs by its own clock.
      const leftMs = read.validFromMs - clock.now() - Math.min(this.#smallLeadMs, 0);
      if (leftMs > 0) await pause(clock, leftMs);
    };

    const done = this.#auth.share(read).then(untilValid, async (cause: unknown) => {
      // The revocation is in effect, so the caller may go on to sign a token.
      if (!this.#auth.isStopped) await untilValid();
      throw cause;
    });
    // The log has the failure.
    done.catch(() => {});
    return done;
  }

  #read(revocation: Revocation): ReadRevocation {
    // Tokens that this node has just signed have the time of its own clock.
    const read = readRevocation(revocation, this.#context.clock.now() + Math.max(this.#smallLeadMs, 0));
    this.#context.onRevoked?.();

    if (revocation.user !== undefined && this.#hasTokensWithoutUser) {
      const fix = "sign tokens with sub, or name the user in the socket's user function";
      this.#context.logger.warn("some tokens name no user, so revoking a user misses them", { fix });
    }
    return read;
  }

  /** How far this node's clock is ahead of the cluster's. Negative: behind. 0 if it is too wrong to be followed. */
  get #smallLeadMs(): number {
    const { aheadMs = 0 } = this.#context.clock;
    return Math.abs(aheadMs) <= SMALL_LEAD_MS_MAX ? aheadMs : 0;
  }

  /** Without `at`, as before `connect`, only what the token itself says counts. */
  isRevoked(token: Revocable, at?: Entrance): boolean {
    const { revocations } = this.#auth;
    if (revocations.revokes(token)) return true;
    if (at === undefined) return false;

    this.#hasTokensWithoutUser ||= !token.subject && at.userId === undefined;
    if (revocations.revokesAt(at, token)) {
      this.#revokeFingerprint(token, at.path);
      return true;
    }

    // Clients may share a token. The socket that has told one of them from the others keeps admitting those.
    return revocations.hasFingerprint(token) && !revocations.hasFingerprint(token, at.path);
  }

  /** Only a token's own socket knows its names, so the other entrances must learn of the token itself. */
  #revokeFingerprint(token: Revocable, path: string): void {
    // A user can have any number of tokens.
    if (!this.#auth.revocations.hasSpace || this.#auth.revocations.hasFingerprint(token, path)) return;

    const issuedBeforeS =
      (Math.ceil((token.issuedAtS ?? this.#context.clock.now() / 1_000) * 1_000) + 1) / 1_000;
    const entries = [fingerprintKey(token, path), fingerprintKey(token)].map((key) => ({
      key,
      issuedBeforeS,
    }));
    this.#auth.add({ everyoneBeforeS: 0, entries });

    // One sweep can find thousands.
    if (this.#unshared.length === 0) this.#context.clock.after(0, this.#shareFingerprints);
    this.#unshared.push(...entries);
  }

  readonly #shareFingerprints = (): void =>
    void this.#auth.share({ everyoneBeforeS: 0, entries: this.#unshared.splice(0) });
}
