/** Stores go by the clock of their server, whatever the clock of a node says. */

import type { Store } from "simurgh";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { defaultLimits } from "../../../src/options/history-limits.js";
import type { Clock } from "../../../src/shared/clock.js";
import { askJetStream, startJetStream } from "../../support/brokers/jetstream.js";
import { systemParts } from "../../support/engines/pubsub-engines.js";
import { lasting } from "../../support/lasting.js";
import { requireServer } from "../../support/servers.js";
import { clockAheadBy, newPrefix, openRooms, writeAfter } from "../../support/stores/room-stores.js";
import { inNats, type RunningServer, storesWithServers } from "../../support/stores/store-servers.js";

const HOUR_MS = 3_600_000;

const TOPIC = "chat:1";

async function openHistory(store: Store, clock: Clock) {
  const history = await store.history?.({
    ...systemParts,
    clock,
    listener: { deliver() {}, missed() {} },
    limits: defaultLimits,
    publish() {},
    subscribe: () => ({ ready: undefined, end() {} }),
  });
  if (history === undefined) expect.fail("the store keeps no history");
  onTestFinished(() => history.stop());

  return {
    append: (id: string) => history.append(TOPIC, { id, data: Buffer.from(id) }),
    async ids(): Promise<string[]> {
      history.open(TOPIC);
      await history.resume(TOPIC);
      return history.replay(TOPIC, "-1000").messages.map(({ id }) => id);
    },
  };
}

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

  it("leaves expired entries out of a log, and no others", async () => {
    const logMs = 4_000;
    const store = newStore();
    // A stream of NATS keeps the longest time that it was given.
    await openRooms(store, HOUR_MS);
    const behind = await openRooms(store, logMs, clockAheadBy(-HOUR_MS));
    const ahead = await openRooms(store, logMs, clockAheadBy(HOUR_MS));

    const old = writeAfter();
    const young = writeAfter(old);
    await ahead.write(old);
    await lasting(logMs - 500);
    await behind.write(young);
    await lasting(600);

    // Nodes ask for the time every second.
    await ahead.now?.();
    for (const rooms of [behind, ahead]) expect(await rooms.log(old.room, 0)).toEqual([young.entry]);
  });

  it.each([HOUR_MS, -HOUR_MS])(
    "lets other nodes find a due room, with an error of %i ms",
    async (errorMs) => {
      const store = newStore();
      const [right, wrong] = [
        await openRooms(store),
        await openRooms(store, undefined, clockAheadBy(errorMs)),
      ];
      const dueAtMs = Date.now();

      await wrong.write(writeAfter(undefined, { dueAtMs }));
      await wrong.due(0, dueAtMs + errorMs, 10);
      expect(await right.due(0, dueAtMs, 10)).toEqual([{ room: "room:1", dueAtMs }]);
    },
  );

  it.each([
    ["jumps ahead", 0, HOUR_MS],
    ["is behind", -HOUR_MS, -HOUR_MS],
    ["is ahead", HOUR_MS, HOUR_MS],
  ])("keeps the messages and ids of a history if the clock %s", async (_name, firstErrorMs, laterErrorMs) => {
    const store = newStore();
    let errorMs = firstErrorMs;
    const wrong = await openHistory(store, { ...systemParts.clock, now: () => Date.now() + errorMs });
    const right = await openHistory(store, systemParts.clock);

    await wrong.append("a");
    errorMs = laterErrorMs;
    await wrong.append("b");
    await wrong.append("a");

    expect(await right.ids()).toEqual(["a", "b"]);
    expect(await wrong.ids()).toEqual(["a", "b"]);
  });
});

describe.skipIf(inNats.missing)("full streams in NATS", () => {
  it("are read, although version 2.9 cannot tell its time then", async () => {
    const server = await startJetStream(requireServer("nats-server"));
    onTestFinished(() => server.end());
    const store = inNats.storeAt(`127.0.0.1:${server.port}`, "full");
    const write = writeAfter();
    await (await openRooms(store)).write(write);
    await (await openHistory(store, systemParts.clock)).append("a");

    for (const name of ["full_log", "full_history"]) {
      type Info = { config: object; state: { messages: number } };
      const { config, state } = await askJetStream<Info>(server, `STREAM.INFO.${name}`);
      await askJetStream(server, `STREAM.UPDATE.${name}`, {
        ...config,
        max_msgs: state.messages,
        discard: "new",
      });
    }

    expect(await (await openRooms(store)).log(write.room, 0)).toEqual([write.entry]);
    expect(await (await openHistory(store, systemParts.clock)).ids()).toEqual(["a"]);
  });
});
