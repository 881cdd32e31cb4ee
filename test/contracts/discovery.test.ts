import { describe, expect, it } from "vitest";
import { ContractViolation } from "../support/contract/contract-case.js";
import { discoveryContract } from "../support/contract/discovery-contract.js";
import { dnsUnderTest, gossipUnderTest } from "../support/discovery/discovery-fixtures.js";
import { type DiscoveryFault, fakeDiscoveryUnderTest } from "../support/discovery/fake-discovery.js";

const strategies = [
  ["gossip", gossipUnderTest],
  ["DNS address records", dnsUnderTest("addresses")],
  ["DNS SRV records", dnsUnderTest("services")],
  ["a fake strategy", fakeDiscoveryUnderTest()],
] as const;

describe.each(strategies)("discovery with %s", (_name, under) => {
  it.each(discoveryContract(under).cases)("$name", (one) => one.run());
});

/** Each fault, and the case of the contract that must detect it. */
const faults: readonly [DiscoveryFault, string][] = [
  ["reports port 0", "finds all nodes, with valid addresses"],
  ["has an invalid kind", "has a kind in lower-case letters and stats with names in snake_case"],
  ["looks up once", "reports added and removed nodes"],
  [
    "reports a failure as an empty list",
    "reports a failed lookup as failed, not as an empty list, and continues",
  ],
  ["waits for the first result", "starts although lookups fail, and continues"],
  ["reports malformed data as an empty list", "never reports malformed data as an empty list"],
  ["reports after stop", "reports nothing after stop"],
  ["throws on the second stop", "can be stopped twice and before the start, and started again"],
  ["starts once", "can be stopped twice and before the start, and started again"],
];

describe("the discovery contract detects a strategy that", () => {
  it.each(faults)("%s", async (fault, name) => {
    // The case fails with a timeout, so the clock runs 20 times faster.
    const under = fakeDiscoveryUnderTest(fault);
    const clock = { ...under.clock, monotonic: () => under.clock.monotonic() * 20 };
    const found = discoveryContract({ ...under, clock }).cases.filter((one) => one.name === name);
    expect(found).toHaveLength(1);
    const [outcome] = await Promise.allSettled(found.map((one) => one.run()));
    const type = fault === "throws on the second stop" ? Error : ContractViolation;
    expect(outcome).toEqual({ status: "rejected", reason: expect.any(type) });
  });
});
