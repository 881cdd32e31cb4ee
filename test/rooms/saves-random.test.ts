/** Random changes and faults. In the end, the table has every confirmed card and equals its room, and no room was put on hold. */

import { expect, it } from "vitest";
import { Prng } from "../support/prng.js";
import { delay, pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { BoardTable, boardChannel } from "../support/rooms/saved-board.js";
import { rounds } from "../support/rounds.js";
import { seeds } from "../support/seed.js";

const cluster = useRoomCluster();
const topics = ["room:1", "room:2", "room:3"];

it.each(seeds(rounds(50)))("the table follows its rooms, with seed %i", async (seed) => {
  const random = new Prng(seed);
  const pick = <Item>(items: readonly Item[]) => random.pick(items) ?? expect.fail("nothing to pick");

  const table = new BoardTable();
  table.before = () => delay(pick([5, 5, 300, 3_000]));
  const board = boardChannel(table.load, { idleMs: 4_000 }).save(table.save);
  cluster().storeName = "shared";
  cluster().storeDelayMs = pick([0, 20, 150]);
  await cluster().startThree(board);

  const frozen = new Set<RoomNode>();
  const awake = () => cluster().live.filter((node) => !frozen.has(node));
  const confirmed: { topic: string; card: string }[] = [];
  const unknown: unknown[] = [];

  function act(node: RoomNode, card: string) {
    const [topic, name] = [pick(topics), pick(["add", "add", "add", "add_and_end", "later", "work", "end"])];
    node.endpoint
      .room(topic)
      .call(name, { card })
      .then(({ status }) => status === "ok" && name.startsWith("add") && confirmed.push({ topic, card }))
      .catch((cause) => unknown.push(cause));
  }

  const faults: ((node: RoomNode) => Promise<unknown>)[] = [
    async (node) => {
      await (random.chance(0.5) ? node.kill() : settled(node.endpoint.stop()));
      await cluster().start(board);
    },
    async (node) => {
      if (awake().length < 3) return;

      const thaw = node.freeze();
      frozen.add(node);
      void delay(pick([2_000, 12_000])).then(() => frozen.delete(node) && thaw());
    },
    async () => {
      table.isDown = !table.isDown;
    },
    async () => {
      for (const node of cluster().live) node.storeAccess = "fails";
      await pass(pick([10, 1_000, 9_000]));
      cluster().storeEpoch = `crash ${random.next()}`;
      for (const node of cluster().live) node.storeAccess = "ok";
    },
    () => pass(7_000),
  ];

  for (let step = 0; step < 50; step++) {
    if (random.chance(0.3)) await pick(faults)(pick(awake()));
    else act(pick(awake()), `card ${step}`);
    await pass(pick([1, 10, 200, 1_100]));
  }
  table.isDown = false;
  await pass(90_000);

  expect(confirmed.length).toBeGreaterThan(0);
  expect(confirmed.filter(({ topic, card }) => !table.cardsOf(topic)?.includes(card))).toEqual([]);
  expect([...unknown, ...cluster().nodes.flatMap(({ log }) => log)].join()).not.toContain("restored");

  for (const topic of topics) {
    const room = pick(awake()).endpoint.room(topic);
    await settled(room.call("read"));
    expect(await settled(room.state())).toEqual({ cards: table.cardsOf(topic) ?? [] });
  }
});
