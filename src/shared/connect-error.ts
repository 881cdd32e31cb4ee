import type { Clock } from "./clock.js";
import { plainMessageOf, SimurghError } from "./errors.js";
import { settlesWithin } from "./settles-within.js";

const isTlsError = /^(ERR_TLS|ERR_SSL|CERT_|DEPTH_ZERO|SELF_SIGNED|UNABLE_TO_)/;

/** The message of an error, or its code if it has no message. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // With several addresses, Node reports one error for each and no message.
  if (error instanceof AggregateError && error.message === "") return reasonOf(error.errors[0]);
  // Redis repeats what follows an unknown command, such as a whole message.
  return error.message === "" ? codeOf(error) : error.message.replace(/, with args beginning with.*/s, "");
}

/** Like {@link reasonOf}, without the code of a `SimurghError`, for the message of another one. */
export function plainReasonOf(error: unknown): string {
  return error instanceof SimurghError ? plainMessageOf(error) : reasonOf(error);
}

/** The error of an attempt to connect. `isRefused`: a retry does not help. It does not help with certificates, either. */
export function connectError(error: unknown, isRefused: boolean, message = reasonOf(error)): SimurghError {
  const code = isRefused || isTlsError.test(codeOf(error)) ? "engine_refused" : "engine_unreachable";
  return new SimurghError(code, message, { cause: error });
}

/** Connects to the first server that accepts this node. Rejects with a refusal, or with the faults of all servers. */
export async function connectFirst<Server, Link>(
  servers: readonly Server[],
  connect: (server: Server) => Promise<Link>,
): Promise<Link> {
  const errors: SimurghError[] = [];
  for (const server of servers) {
    try {
      return await connect(server);
    } catch (error) {
      errors.push(error instanceof SimurghError ? error : connectError(error, false));
    }
  }

  const refusal = errors.find(({ code }) => code !== "engine_unreachable");
  if (refusal !== undefined) throw refusal;

  throw new SimurghError("engine_unreachable", errors.map(plainReasonOf).join(", "), { cause: errors[0] });
}

/** Resolves when the broker has done some work. Rejects with `engine_unreachable` if that takes too long. */
export async function answered(clock: Clock, limitMs: number, work: Promise<unknown>): Promise<void> {
  if (!(await settlesWithin(clock, limitMs, work)))
    throw new SimurghError("engine_unreachable", "the broker is not responding");
}

function codeOf(error: unknown): string {
  return error instanceof Error && "code" in error ? String(error.code) : "";
}
