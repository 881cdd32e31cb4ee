/** What a diff of a board by id costs a client: this version beside the last release. */

import * as simurgh from "simurgh";
import { createEndpoint, memoryStore } from "simurgh";
import { connect } from "simurgh/client";
import { WebSocket } from "ws";
import { show } from "../figures.js";
import { LAST_RELEASE, releaseClient } from "../last-release.js";
import { cpuSeconds } from "../process.js";
import { figure, median, medianRatio, table } from "../stats.js";
import { createApp } from "./actions/app.js";
import { keyOf } from "./actions/model.js";
import { BOARD_BY_ID, topicsOf } from "./actions/workloads.js";
import { QUIET_LOGGER } from "./serve-node.js";

const ROUNDS = 9;
const DIFFS_PER_ROUND = 300;

const [topic = ""] = topicsOf(BOARD_BY_ID);

/** Each returns the changes of its diff with this number. */
const KINDS: Readonly<Record<string, (count: number) => unknown[]>> = {
  "a card moves": (count) => [["set", ["cards", keyOf(count % BOARD_BY_ID.items), "x"], -count]],
  "a card replaces another": (count) => [
    ["delete", ["cards", keyOf(count)]],
    ["set", ["cards", keyOf(count + BOARD_BY_ID.items)], { x: count }],
  ],
};

interface DiffCosts {
  readonly title: string;
  /** CPU seconds for a diff, in each round. */
  readonly own: readonly number[];
  readonly released: readonly number[];
}

export async function benchDiffs(): Promise<void> {
  const rows = (await measureDiffs()).map(({ title, own, released }) => [
    title,
    figure(median(own) * 1e6),
    figure(median(released) * 1e6),
    `x${figure(medianRatio(released, own))}`,
  ]);

  const title = "CPU µs a diff in a client, 2,000 cards by id";
  show(
    table(
      [title, "simurgh"],
      rows.map((row) => row.slice(0, 2)),
    ),
  );
  // The manual does not compare versions of Simurgh, so this table is only printed.
  console.log(table([title, "simurgh", LAST_RELEASE, "times as fast"], rows));
}

export async function measureDiffs(): Promise<DiffCosts[]> {
  const release: { connect: typeof connect } = await import(releaseClient);

  const sockets = { "/socket": createApp(simurgh) };
  const endpoint = createEndpoint({ sockets, store: memoryStore(), logger: QUIET_LOGGER });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  const results: DiffCosts[] = [];

  try {
    for (const [title, changesOf] of Object.entries(KINDS)) {
      const clients = [await openBoard(connect, port), await openBoard(release.connect, port)];
      const costsS = clients.map((): number[] => []);

      for (let round = 0; round <= ROUNDS; round++)
        for (const [index, client] of clients.entries()) costsS[index]?.push(await client.measure(changesOf));
      for (const client of clients) client.close();

      // The first round warms up.
      const [own = [], released = []] = costsS.map((rounds) => rounds.slice(1));
      results.push({ title, own, released });
    }
  } finally {
    await endpoint.stop();
  }
  return results;
}

/** A real client joins a real room. The diffs are then fed into its WebSocket, so that the time of the server does not count. */
async function openBoard(connectClient: typeof connect, port: number) {
  let feed = (_changes: unknown[], _version: number): void => {};

  class TappedSocket extends WebSocket {
    constructor(url: string) {
      super(url);
      this.on("message", (data) => {
        if (!String(data).includes('"room_state"')) return;

        const [joinRef]: unknown[] = JSON.parse(String(data));
        feed = (changes, version) => {
          const frame = JSON.stringify([joinRef, null, topic, "room_diff", { changes, version }]);
          this.emit("message", Buffer.from(frame), false);
        };
      });
    }
  }

  const client = connectClient(`ws://127.0.0.1:${port}/socket`, { transport: TappedSocket });
  const board = client.channel(topic);
  await board.join();

  let count = 0;
  let shown = (): void => {};
  board.onState(() => shown());

  return {
    close: () => client.disconnect(),

    async measure(changesOf: (count: number) => unknown[]): Promise<number> {
      const beforeS = cpuSeconds();

      for (const end = count + DIFFS_PER_ROUND; count < end; count++) {
        await new Promise<void>((resolve) => {
          shown = resolve;
          feed(changesOf(count), count + 2);
        });
      }
      return (cpuSeconds() - beforeS) / DIFFS_PER_ROUND;
    },
  };
}
