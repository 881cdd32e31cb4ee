import { type OpenRoomStores, roomStoreCases } from "simurgh/testing";
import { test } from "vitest";

export function testStore(open: OpenRoomStores) {
  test.each(roomStoreCases(open))("$name", ({ run }) => run());
}
