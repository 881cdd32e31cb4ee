import fc from "fast-check";
import { expect, it } from "vitest";
import { ClientRateLimiter } from "../../src/limits/client-rate-limiter.js";
import { socketLimitDefaults } from "../../src/options/socket-limits.js";

const limits = {
  ...socketLimitDefaults,
  messagesPerS: 10,
  messagesBurstMax: 3,
  joinsPerS: 5,
  joinsBurstMax: 2,
};

it("the limits of a client at rest can be forgotten without an effect", () => {
  const step = fc.tuple(fc.integer({ min: 0, max: 600 }), fc.constantFrom("message", "join"));
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const kept = new ClientRateLimiter(limits);
      let forgetful = new ClientRateLimiter(limits);
      let nowMs = 0;
      for (const [waitMs, kind] of steps) {
        nowMs += waitMs;
        if (forgetful.isRefilled(nowMs)) forgetful = new ClientRateLimiter(limits);
        const [expected, found] = [kept, forgetful].map((one) => {
          const refusal = one.charge(1, nowMs);
          if (refusal !== undefined)
            return [refusal, one.chargeRefusal(1, refusal.retryAfterMs, nowMs, false)];
          return kind === "join" ? one.chargeJoin(nowMs) : undefined;
        });
        expect(found).toEqual(expected);
      }
    }),
  );
});
