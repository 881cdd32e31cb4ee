import { expect, it } from "vitest";
import { inStoreEpoch, isSameInstance } from "../../src/rooms/instances.js";
import type { RoomRecord } from "../../src/rooms/record.js";
import { textHash } from "../../src/shared/text-hash.js";

it("knows a room again whose epoch a node of 0.3.0 has changed after a restart of the store", () => {
  // Only these fields are read.
  const before = { epoch: "a-1", storeEpoch: "first" } as RoomRecord;
  const after = { ...before, epoch: textHash("a-1 second").toString(36), storeEpoch: "second" };

  expect(isSameInstance(after, before.epoch)).toBe(true);
  expect(isSameInstance(after, inStoreEpoch(before, "second").epoch)).toBe(true);
  expect(isSameInstance(after, "a-2")).toBe(false);
});
