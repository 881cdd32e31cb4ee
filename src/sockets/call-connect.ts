import type { VerifiedToken } from "../auth/token.js";
import { traced, traces } from "../metrics/tracing.js";
import type { MaybePromise } from "../shared/result.js";
import type { AuthenticatedRequest, Handshake } from "./connect-request.js";
import type { AnySocket } from "./socket-definition.js";

/** Calls the application's `connect` in a trace. `headers` may name its parent. */
export function callConnect(
  { path, socket }: { readonly path: string; readonly socket: AnySocket },
  request: AuthenticatedRequest<VerifiedToken | undefined>,
  { traceparent, tracestate }: Handshake["headers"],
): MaybePromise<object> {
  // Without the callback all clients may connect. A callback without a result refuses them.
  const call = (): MaybePromise<object> => (socket.connect === undefined ? {} : socket.connect(request));
  const trace = { path, transport: request.transport, carrier: { traceparent, tracestate } };
  return traced(traces.connect, trace, call);
}
