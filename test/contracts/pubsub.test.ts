import { describe, expect, it } from "vitest";
import { ContractViolation } from "../support/contract/contract-case.js";
import { pubSubContract } from "../support/contract/pubsub-contract.js";
import { type MemoryFault, memoryEngine } from "../support/engines/memory-engine.js";
import { localEngine, meshEngine } from "../support/engines/pubsub-engines.js";

describe.each([localEngine, meshEngine, memoryEngine()])("the $engine engine", (engine) => {
  it.each(pubSubContract(engine).cases)("$name", (one) => one.run());
});

/** Each fault, and the case of the contract that must detect it. */
const faults: readonly [MemoryFault, string][] = [
  ["loses messages", "delivers every message exactly once in a stable cluster"],
  ["duplicates messages", "delivers every message exactly once in a stable cluster"],
  ["reorders messages", "keeps the order of each publisher"],
  ["delivers to the publisher", "does not deliver a message to the node that published it"],
  ["ignores interest", "does not deliver to nodes or topics without subscribers"],
  ["resolves subscribe early", "delivers every message that is published after subscribe has resolved"],
  ["ignores unsubscribe", "stops delivering after unsubscribe"],
  ["truncates messages", "delivers data of any size and content unchanged"],
  ["reuses its buffer", "does not change data after it was delivered"],
  ["treats topics as patterns", "accepts topics with any characters and never treats them as patterns"],
  ["has no limit", "throws payload_too_large for a large message and continues"],
  ["does not report stopped nodes", "lists the reachable nodes and reports changes"],
  ["throws on the second stop", "can be stopped twice"],
  ["stays healthy", "is healthy from start to stop"],
];

describe("the PubSub contract detects an engine that", () => {
  it.each(faults)("%s", async (fault, name) => {
    // The case fails with a timeout, so the clock runs 20 times faster.
    const engine = memoryEngine(fault);
    const clock = { ...engine.clock, monotonic: () => engine.clock.monotonic() * 20 };
    const found = pubSubContract({ ...engine, clock }).cases.filter((one) => one.name === name);
    expect(found).toHaveLength(1);
    const [outcome] = await Promise.allSettled(found.map((one) => one.run()));
    const type = fault === "throws on the second stop" ? Error : ContractViolation;
    expect(outcome).toEqual({ status: "rejected", reason: expect.any(type) });
  });
});
