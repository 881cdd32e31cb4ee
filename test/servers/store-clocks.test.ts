/** Stores go by the clock of their server, whatever the clock of a node says. */

import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { clockAheadBy, newPrefix, openRooms } from "../support/room-stores.js";
import { type RunningServer, storesWithServers } from "../support/store-servers.js";

const HOUR_MS = 3_600_000;

describe.each(storesWithServers)("the store in $name, on a node with a wrong clock", ({ start, storeAt }) => {
  let server: RunningServer;
  const newStore = () => storeAt(`127.0.0.1:${server.port}`, newPrefix());

  beforeAll(async () => {
    server = await start();
  });
  afterAll(() => server.end());

  it("tells the time of the server during the call", async () => {
    const rooms = await openRooms(newStore(), undefined, clockAheadBy(HOUR_MS));

    for (let call = 0; call < 20; call++) {
      const beforeMs = Date.now();
      const nowMs = await rooms.now?.();

      expect(nowMs).toBeGreaterThanOrEqual(beforeMs);
      expect(nowMs).toBeLessThanOrEqual(Date.now());
    }
  });
});
