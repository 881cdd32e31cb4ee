/** The application whose revocations are in `test/released`. */

import type { EndpointOptions } from "../../../src/index.js";
import { jsonVerifier } from "../auth/json-tokens.js";
import type { Release } from "./releases.js";
import { storedOptions, writtenAtMs } from "./stored-app.js";

export const revokedAtS = writtenAtMs / 1_000;

/** Every token issued before this time is revoked. */
export const cutoffS = revokedAtS - 3_600;

const sixtyYearsS = 60 * 365 * 86_400;

export function revocationsApp({ createEndpoint, socket }: Release, options: Partial<EndpointOptions>) {
  const users = socket({
    auth: { verifier: jsonVerifier },
    connect: ({ token }) => ({ device: String(token.claims.device) }),
    id: ({ assigns }) => `device:${assigns.device}`,
  });

  return createEndpoint({
    sockets: { "/socket": users },
    secretKeyBase: storedOptions.secretKeyBase,
    auth: { lifetimeMaxS: sixtyYearsS },
    ...options,
  });
}
