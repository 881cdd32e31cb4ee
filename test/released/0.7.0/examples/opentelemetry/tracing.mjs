import { tracingChannel } from "node:diagnostics_channel";
import {
  context,
  DiagConsoleLogger,
  DiagLogLevel,
  diag,
  propagation,
  SpanStatusCode,
  trace,
} from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";

/** Starts the tracer. Import this file before the application, and give it your span processors. */
export function startTracing(spanProcessors) {
  // By default, OpenTelemetry hides its errors, such as a 401 of the collector.
  diag.setLogger(new DiagConsoleLogger(), DiagLogLevel.ERROR);

  const contextManager = new AsyncLocalStorageContextManager().enable();
  new NodeTracerProvider({ spanProcessors }).register({ contextManager });
  const tracer = trace.getTracer("simurgh");
  for (const kind of ["connect", "join", "handler", "broadcast"]) {
    const channel = tracingChannel(`simurgh:${kind}`);
    // The span is active in the callback. The storage has no public name.
    channel.start.bindStore(contextManager._asyncLocalStorage, (call) => {
      const parent = propagation.extract(context.active(), call.carrier ?? {});
      const { path, route = path, event } = call;
      const name = [kind, route, event].filter(Boolean).join(" ");
      call.span = tracer.startSpan(name, { attributes: { "simurgh.topic": call.topic } }, parent);
      return trace.setSpan(parent, call.span);
    });
    channel.subscribe({
      error({ span, error }) {
        span.recordException(error);
        span.setStatus({ code: SpanStatusCode.ERROR });
      },
      end({ span, async }) {
        if (!async) span.end();
      },
      asyncEnd({ span }) {
        span.end();
      },
    });
  }
}
