/** One problem of a payload that does not match its schema. */
export interface Issue {
  readonly message: string;
  /** Keys and indexes that lead to the problem. */
  readonly path: readonly (string | number)[];
}

/** Why a client has no connection. */
export interface ConnectError extends Error {
  /** True if the server has refused the client or its token. The client still tries again. */
  readonly isRefused?: boolean;
  /** What the server has passed to `refuse`. */
  readonly reason?: string | undefined;
}

/** A join or push that was not answered with `ok`. */
export class ChannelError extends Error {
  /**
   * `error`, or a status that the server chose. `timeout`: there was no reply in time.
   * `closed`: the topic was left before the reply.
   */
  declare readonly status: string;
  /** The reply of the server. */
  declare readonly response: unknown;
  /** The `reason` of the reply, such as `invalid payload`. */
  declare readonly reason: string | undefined;
  /** Why the server itself refused, such as `join_crashed`. Undefined for refusals of the application. */
  declare readonly code: string | undefined;
  /** What is wrong with the payload, when the reason is `invalid payload`. */
  declare readonly issues: readonly Issue[];
  /** Whether a push may have taken effect nevertheless, as after a lost reply. */
  declare readonly mayHaveRun: boolean;
  /** @internal What the developer can do, if the client itself has rejected the push. */
  declare readonly fix: string | undefined;

  constructor(
    what: string,
    status: string,
    response?: unknown,
    code?: string,
    fix?: string,
    mayHaveRun = false,
  ) {
    const { reason, issues = [] }: Partial<ChannelError> = Object(response);
    // An application can send its own `issues`, in any shape.
    const details = Array.isArray(issues)
      ? issues.flatMap((issue) => [issue?.path ?? [], issue?.message ?? []].flat())
      : [];
    super([what, reason ?? status, ...details, fix ?? []].flat().join(": "));
    Object.assign(this, { status, response, reason, code, issues, mayHaveRun }, fix && { fix });
  }
}

/** Why something failed, for the console. The message of a `ChannelError` has its issues, which can quote the payload. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof ChannelError)) return String(error);
  return [error.reason ?? error.status, error.fix ?? []].flat().join(": ");
}
