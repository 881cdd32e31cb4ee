import { expect } from "vitest";
import type { HistoryStore } from "../../../src/history/store.js";

/** A history for tests of a node's start, in which no client joins. */
export const unusedHistory = {
  bytes: 0,
  open() {},
  close() {},
  async append() {},
  async resume() {},
  replay: () => expect.fail("no client joins"),
  async stop() {},
} satisfies HistoryStore;
