/** The position that an application saves for `ch.limitHistory`. */

import { channel } from "simurgh";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { pass, type RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const team = channel<{ said: { n: number } }>()
  .history("said")
  .join(z.object({ limit: z.string().optional() }), (ch, { limit }) => {
    if (limit !== undefined) ch.limitHistory(limit);
  });

const positionOf = async (node: RoomNode, since = "", topic = "room:1") =>
  (await settled(node.endpoint.history(topic, since))).position;

async function say(node: RoomNode, ...numbers: readonly number[]): Promise<void> {
  for (const n of numbers) await settled(node.core.broadcast("room:1", "said", { n }));
}

async function readWith(node: RoomNode, limit: string): Promise<unknown[]> {
  const client = await node.join("room:1", "Newcomer", { since: "-50", limit });
  await pass(1_000);
  return client.payloads("said").map(({ n }) => n);
}

describe.each(["", "-1", "-50"])("the position of endpoint.history with %j", (since) => {
  it("is current on a node that has missed a notice", async () => {
    const [writer, reader] = await cluster().startThree(team);
    await reader.join("room:1");
    reader.missesMessages = true;
    await say(writer, 1);

    const limit = await positionOf(reader, since);
    await say(writer, 2);
    expect(await readWith(writer, limit)).toEqual([2]);
  });

  it("isn't given during an outage", async () => {
    const node = await cluster().start(team);
    await node.join("room:1");
    node.lacksHistory = true;

    for (const _ of [1, 2])
      await expect(positionOf(node, since)).rejects.toMatchObject({ code: "history_timeout" });
  });

  it("fails the join of another topic", async () => {
    const node = await cluster().start(team);
    await say(node, 1);

    await expect(readWith(node, await positionOf(node, since, "room:2"))).rejects.toThrow("join crashed");
    expect(node.log.join()).toContain("another topic");
  });
});

describe("a limit", () => {
  it.each<
    [
      string,
      (
        step: { say: typeof say; crash(lost: number): void; save(): Promise<void> },
        node: RoomNode,
      ) => Promise<void>,
    ]
  >([
    [
      "one crash",
      async ({ say, save, crash }, node) => {
        await say(node, 1, 2);
        await save();
        crash(1);
      },
    ],
    [
      "the second of two crashes",
      async ({ say, save, crash }, node) => {
        crash(0);
        await say(node, 1, 2);
        await save();
        crash(1);
      },
    ],
  ])("that was lost in %s hides just what came before it", async (_name, story) => {
    const node = await cluster().start(team);
    let limit = "";
    const save = async () => {
      limit = await positionOf(node);
    };

    await story({ say, save, crash: (lost) => cluster().historyDatabase.crash("room:1", lost) }, node);
    await say(node, 3, 4);
    expect(await readWith(node, limit)).toEqual([3, 4]);
  });

  it("that has expired shows everything", async () => {
    const node = await cluster().start(team, { history: { messages: 2 } });
    const limit = await positionOf(node);
    await say(node, 1, 2, 3);

    expect(await readWith(node, limit)).toEqual([2, 3]);
  });

  it("works without its topic, as the last release gave it", async () => {
    const node = await cluster().start(team);
    await say(node, 1);
    const [limit = ""] = (await positionOf(node)).split(".");
    await say(node, 2);

    expect(await readWith(node, limit)).toEqual([2]);
  });
});
