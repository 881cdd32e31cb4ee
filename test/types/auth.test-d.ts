/** The type of `token` in `connect` depends on `auth`. `tsc -p test/tsconfig.json` checks this file. */

import { expectTypeOf } from "vitest";
import { channel, refuse, socket, type TokenVerifier, type VerifiedToken } from "../../src/index.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";

declare const verifier: TokenVerifier;
declare const required: boolean;

const users = socket({
  auth: { verifier },
  connect: ({ token, params }) => {
    expectTypeOf(token).toEqualTypeOf<VerifiedToken>();
    expectTypeOf(token.claims.role).toBeUnknown();
    return params.no === undefined ? { user: token.subject ?? "unknown" } : refuse();
  },
  id: ({ assigns }) => assigns.user,
});
channel<AnyEvents, AssignsOf<typeof users>>().join((ch) => {
  expectTypeOf(ch.assigns.user).toBeString();
  return {};
});

socket({
  auth: { verifier, required: false, param: "token" },
  connect: async ({ token }) => {
    expectTypeOf(token).toEqualTypeOf<VerifiedToken | undefined>();
    return { guest: token === undefined };
  },
});

socket({
  auth: { verifier, required },
  connect: ({ token }) => {
    expectTypeOf(token).toEqualTypeOf<VerifiedToken | undefined>();
    return {};
  },
});

socket({
  auth: { verifier, required: true },
  connect: ({ token }) => {
    expectTypeOf(token).toEqualTypeOf<VerifiedToken>();
    return {};
  },
});

socket({ auth: { verifier } });

socket({
  connect: (request) => {
    // @ts-expect-error: without `auth` there is no token
    request.token;
    return {};
  },
});

// @ts-expect-error: `verifier` is missing
socket({ auth: {} });
// @ts-expect-error: a verifier is not a function
socket({ auth: { verifier: () => true } });
// @ts-expect-error: unknown option
socket({ auth: { verifier, header: "authorization" } });
