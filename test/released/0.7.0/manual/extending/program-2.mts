import { type CreateHistoryStores, historyStoreCases } from "simurgh/testing";
import { test } from "vitest";

export function testStores(createStores: CreateHistoryStores) {
  test.each(historyStoreCases(createStores))("$name", ({ run }) => run());
}
