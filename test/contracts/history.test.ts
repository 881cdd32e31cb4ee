import { describe, it } from "vitest";
import { fileStore, memoryStore } from "../../src/index.js";
import { historyStoreCases } from "../../src/testing/index.js";
import { newFolder } from "../support/history/file-history.js";
import { expectLabels, historiesOf, testLostNotices } from "../support/history/store-history.js";

describe("the history in memory", () => {
  it.each(historyStoreCases(historiesOf(memoryStore, false)))("$name", ({ run }) => run());
  it("keeps the label of an id, and ignores it when it deduplicates", () => expectLabels(memoryStore()));
});

describe("the history in files", () => {
  const createStore = () => fileStore({ folder: newFolder() });

  it.each(historyStoreCases(historiesOf(createStore, false)))("$name", ({ run }) => run());
  it("keeps the label of an id, and ignores it when it deduplicates", () => expectLabels(createStore()));
  testLostNotices(createStore);
});
