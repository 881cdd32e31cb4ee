import { expect, it } from "vitest";
import type { PubSub } from "../../src/channels/delivery/pubsub.js";
import { IdempotencyKeys, identifyRequest } from "../../src/http-api/idempotency-keys.js";

const body = new Uint8Array();
const ofUser = (user: string, n: number) => identifyRequest({ kind: "user", user }, `${n}`, "/", body);
const ofServer = identifyRequest({ kind: "server", secret: "key" }, "0", "/", body);

const createKeys = () => new IdempotencyKeys({ subscribe() {}, broadcast() {} } as unknown as PubSub);

it("the idempotency keys of one user push out only that user's own", () => {
  const idempotencyKeys = createKeys();
  idempotencyKeys.record(ofServer, "done");
  idempotencyKeys.record(ofUser("ada", 0), "done");

  for (let n = 0; n <= 10_000; n++) idempotencyKeys.record(ofUser("bob", n), "done");

  const requests = [ofServer, ofUser("ada", 0), ofUser("bob", 9_000), ofUser("bob", 9_001)];
  expect(requests.map((request) => idempotencyKeys.progressOf(request))).toEqual([
    "done",
    "done",
    undefined,
    "done",
  ]);
});

it("above 50,000 idempotency keys of users, those of the user who has been silent longest are forgotten", () => {
  const idempotencyKeys = createKeys();
  const of = (n: number) => ({ owner: `user ${n}`, keyDigest: "00", contentDigest: "00" });

  for (let n = 0; n <= 50_000; n++) idempotencyKeys.record(of(n), "done");

  expect([0, 1].map((n) => idempotencyKeys.progressOf(of(n)))).toEqual([undefined, "done"]);
});
