import * as Sentry from "@sentry/node"; // npm install @sentry/node
import { createEndpoint } from "simurgh";
import { app } from "./socket.js";

Sentry.init({ dsn: process.env.SENTRY_DSN });

export const endpoint = createEndpoint({
  sockets: { "/socket": app },
  onError(error, { kind, topic, event, user }) {
    // Without a new scope, Sentry could attach another user's HTTP request.
    Sentry.withIsolationScope(new Sentry.Scope(), () => {
      Sentry.captureException(error, {
        tags: { kind, topic, event },
        user: user ? { id: user } : {},
      });
    });
  },
});
