import { describe, it } from "vitest";
import { fileStore, memoryStore } from "../../src/index.js";
import { historyStoreCases } from "../../src/testing/index.js";
import { newFolder } from "../support/history/file-history.js";
import { historiesOf, testLostNotices } from "../support/history/store-history.js";

describe("the history in memory", () => {
  it.each(historyStoreCases(historiesOf(memoryStore, false)))("$name", ({ run }) => run());
});

describe("the history in files", () => {
  const createStore = () => fileStore({ folder: newFolder() });

  it.each(historyStoreCases(historiesOf(createStore, false)))("$name", ({ run }) => run());
  testLostNotices(createStore);
});
