import { type Handshake, header, queryOf } from "../../sockets/connect-request.js";

/** Signs and verifies tokens for one purpose. Tokens for other purposes are invalid. */
export interface TokenSigner {
  sign(data: readonly string[]): string;
  verify(
    token: string,
    limits: { readonly maxAgeSeconds: number },
  ): { readonly ok: true; readonly data: unknown } | { readonly ok: false };
}

/** Where a session is. Its id is a secret, because it gives access to the session. */
export interface SessionPlace {
  readonly node: string;
  readonly session: string;
}

/** The token of a request: `signed`, or `signed~received` after the first answer with messages. */
export interface SessionToken extends SessionPlace {
  /** The token that the session began with. */
  readonly signed: string;
  /** The number of the last answer that the client has. Undefined in the first token. */
  readonly received: number | undefined;
}

const TOKEN_HEADER = "x-phoenix-longpoll-token";

/** Writes and reads the tokens of the long-poll sessions of one mount. */
export class SessionTokens {
  readonly #signer: TokenSigner;
  readonly #maxAgeSeconds: number;

  constructor(signer: TokenSigner, maxAgeSeconds: number) {
    this.#signer = signer;
    this.#maxAgeSeconds = maxAgeSeconds;
  }

  first({ node, session }: SessionPlace): string {
    return this.#signer.sign([node, session]);
  }

  /** The token that comes with an answer. An answer without a number leaves the token as it is. */
  next({ signed, received }: SessionToken, number = received): string {
    return number === undefined ? signed : `${signed}~${number}`;
  }

  /** Returns undefined if the token is missing, invalid or expired. */
  read(request: Handshake): SessionToken | undefined {
    // The header takes precedence over the query, where phoenix.js adds the token after the parameters of the client.
    const text = header(request, TOKEN_HEADER) ?? queryOf(request).getAll("token").at(-1);
    if (text === undefined) return undefined;

    const [signed = "", number] = text.split("~", 2);
    const verified = this.#signer.verify(signed, { maxAgeSeconds: this.#maxAgeSeconds });
    if (!verified.ok) return undefined;

    const [node, session] = verified.data as [string, string]; // As `first` has signed it.
    return { node, session, signed, received: number === undefined ? undefined : Number(number) };
  }
}
