/** These types are public, so this file must not need the types of `pg`. */

/** Options of a `Client` of the package `pg`. */
export interface PostgresClientOptions {
  readonly user?: string;
  /** A function is called for each connection, so that tokens with a short life can be used. */
  readonly password?: string | (() => string | Promise<string>);
  /** TLS: true, or options of `tls.connect`. */
  readonly ssl?: boolean | object;
  readonly [option: string]: unknown;
}

/** Where a database is, and how to log in. */
export interface PostgresAccess {
  readonly url: string | undefined;
  readonly client: PostgresClientOptions | undefined;
}
