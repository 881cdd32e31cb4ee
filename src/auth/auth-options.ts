import { SimurghError } from "../shared/errors.js";
import type { MaybePromise } from "../shared/result.js";
import type { Permissions, PermissionsOfTopic } from "./permissions.js";
import type { TokenVerifier, VerifiedToken } from "./token.js";

/** The name of the token's claim with {@link Permissions}, or a function that returns them or a {@link PermissionsOfTopic}. */
export type PermissionSource =
  | string
  | ((token: VerifiedToken | undefined) => MaybePromise<Permissions | PermissionsOfTopic>);

/** Options for the tokens of connected clients. */
export interface TokenLifeOptions {
  /** The client's permissions by topic. Read at connect and when the client renews its token. Default: all. */
  readonly permissions?: PermissionSource;
  /**
   * The claims that `connect` depends on. If a renewed token changes one of them, the client reconnects, so that `connect` runs again.
   * Default: any new claim reruns `connect` on the open connection, and the client reconnects only if the assigns differ.
   */
  readonly watchedClaims?: readonly string[];
  /**
   * Milliseconds between the event `token_expiring` and the expiry of the token, at most half of the token's lifetime. 0: no
   * event. Default 60 000.
   */
  readonly warningLeadMs?: number;
}

/** How a socket receives the tokens of its clients. */
export interface SocketAuth extends TokenLifeOptions {
  readonly verifier: TokenVerifier;
  /** Whether clients without a token are refused. Invalid tokens are refused in any case, except in `Authorization`. Default: true. */
  readonly required?: boolean;
  /** Maximum characters of a token. Longer ones are refused. Default: 8 192. */
  readonly tokenBytesMax?: number;
  /**
   * A parameter that may contain the token. It is removed from `params` and `info.uri`. Default: none, because proxies
   * log URLs.
   */
  readonly param?: string;
  /**
   * A cookie that may contain the token, URL-decoded. Its chunks `name.0`, `name.1` and so on are joined. It is used only from the
   * same origin. Default: none.
   */
  readonly cookie?: string;
}

/** Excludes the other names of a revocation. */
type Only<Target> = Target & {
  readonly [Name in Exclude<"user" | "socketId" | "tokenId" | "issuedBefore", keyof Target>]?: never;
};

/** The tokens to revoke. */
export type Revocation =
  /** The tokens of a user (their subject) issued before `issuedBefore`. Default: until now. */
  | Only<{ readonly user: string; readonly issuedBefore?: Date }>
  /** The tokens of connections with this socket id issued before `issuedBefore`. Default: until now. */
  | Only<{ readonly socketId: string; readonly issuedBefore?: Date }>
  /** One token, by its id. */
  | Only<{ readonly tokenId: string }>
  /** All tokens issued before. */
  | Only<{ readonly issuedBefore: Date }>;

export function cannotRevoke(why: string): SimurghError {
  return new SimurghError("revocation_invalid", why);
}
