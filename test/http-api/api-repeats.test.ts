import { expect, it } from "vitest";
import type { PubSub } from "../../src/channels/delivery/pubsub.js";
import { identifyRequest, Repeats } from "../../src/http-api/repeats.js";

const body = new Uint8Array();
const ofUser = (user: string, n: number) => identifyRequest({ kind: "user", user }, `${n}`, "/", body);
const ofServer = identifyRequest({ kind: "server", secret: "key" }, "0", "/", body);

const createRepeats = () => new Repeats({ subscribe() {}, broadcast() {} } as unknown as PubSub);

it("the idempotency keys of one user push out only that user's own", () => {
  const repeats = createRepeats();
  repeats.record(ofServer, "done");
  repeats.record(ofUser("ada", 0), "done");

  for (let n = 0; n <= 10_000; n++) repeats.record(ofUser("bob", n), "done");

  const requests = [ofServer, ofUser("ada", 0), ofUser("bob", 9_000), ofUser("bob", 9_001)];
  expect(requests.map((request) => repeats.progressOf(request))).toEqual(["done", "done", undefined, "done"]);
});

it("above 50,000 idempotency keys of users, those of the user who has been silent longest are forgotten", () => {
  const repeats = createRepeats();
  const of = (n: number) => ({ owner: `user ${n}`, keyDigest: "00", contentDigest: "00" });

  for (let n = 0; n <= 50_000; n++) repeats.record(of(n), "done");

  expect([0, 1].map((n) => repeats.progressOf(of(n)))).toEqual([undefined, "done"]);
});
