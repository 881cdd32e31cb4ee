import type { ErrorClass } from "../../shared/error-class.js";

/** Codes of JetStream's errors. */
export const jetStreamCodes = {
  wrongSequence: [10071, 10164],
  noMessage: [10037, 10043, 10057],
  /** The name of a new stream, or its subjects. */
  inUse: [10058, 10065],
  noStream: [10059],
  /** The server is no cluster, or the account has no limits for streams with this number of replicas. */
  noReplicas: [10074, 10120],
  needsMaxBytes: [10113],
  notStored: [10077],
  /** A cluster still replicates another message with the same id. */
  idUnderWay: [10158],
  /** JetStream has no leader, or the servers of the stream are down. */
  unavailable: [10008, 10009, 10118],
} as const;

/** An error that JetStream has answered with. */
export class JetStreamError extends Error {
  readonly code: number;

  constructor({ err_code, description }: { readonly err_code: number; readonly description: string }) {
    super(`JetStream: ${description}`);
    this.code = err_code;
  }
}

export function hasCode(codes: readonly number[], error: unknown): boolean {
  return error instanceof JetStreamError && codes.includes(error.code);
}

/** Resolves with undefined in place of an error with one of these codes. */
export async function unlessCode<Result>(
  codes: readonly number[],
  request: Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await request;
  } catch (cause) {
    if (hasCode(codes, cause)) return undefined;
    throw cause;
  }
}

/** Errors of the client library, by name: the package is loaded later. A `RangeError` is a message that is too large. */
const refusals = [
  "AuthorizationError",
  "UserAuthenticationExpiredError",
  "PermissionViolationError",
  "InvalidArgumentError",
  "RangeError",
];

/** What an error of a login or a request means. */
export function errorClassOf(error: unknown): ErrorClass {
  if (hasCode(jetStreamCodes.idUnderWay, error)) return "again";
  // The next link creates a missing stream.
  if (hasCode([...jetStreamCodes.unavailable, ...jetStreamCodes.noStream], error)) return "unreachable";
  if (error instanceof JetStreamError) {
    // This code stands for a full stream, but also for a leader that has stepped down during the write.
    const mayBeWritten = hasCode(jetStreamCodes.notStored, error) && !/maximum|exceed/.test(error.message);
    return mayBeWritten ? "unreachable" : "refused";
  }

  // The library wraps the error of a request.
  const { name, cause } = Object(error);
  return refusals.includes(name) || refusals.includes(Object(cause).name) ? "refused" : "unreachable";
}
