/** What a return to a large room costs, after its only node was killed and replaced. */

import { once } from "node:events";
import type { Socket } from "node:net";
import { connect } from "simurgh/client";
import { documentProvider } from "simurgh/yjs-client";
import { WebSocket } from "ws";
import { releaseClient } from "../last-release.js";
import { Client } from "../rooms/actions/client.js";
import { repeatableRandom } from "../rooms/actions/model.js";
import type { BenchStore } from "../rooms/actions/stores.js";
import { figure, median } from "../stats.js";
import { until } from "../support/until.js";
import { type Row, report, type Side, withSides } from "./sides.js";

const CROWD = 1_000;
const ROUNDS = 3;

/** A title, a topic, and the changes that the client misses. */
const CASES = [
  ["100 KB, 1 change", "board:1030:b", 1],
  ["200 KB, 1 change", "board:2050:a", 1],
  ["200 KB, 10 changes", "board:2050:b", 10],
  ["200 KB, 50 changes", "board:2050:c", 50],
  ["200 KB, 500 changes", "board:2050:d", 500],
  ["200 KB, a view for each user, 1 change", "view:2050:a", 1],
  ["200 KB, a view for each user, 500 changes", "view:2050:b", 500],
  ["a document of 100 KB, 1 key", "doc:1030:a", 1],
] as const;

type ClientModule = { connect: typeof connect; documentProvider: typeof documentProvider };

export function benchReconnects(store: BenchStore): Promise<void> {
  return withSides(store, async (sides) => {
    const rows: Row[] = [];

    for (const [title, topic, changes] of CASES) {
      const returns = [];
      for (const side of sides)
        returns.push({ side, cpuMs: [] as number[], ...(await comeBack(side, topic, changes)) });

      // The first round warms up.
      for (let round = 0; round <= ROUNDS; round++)
        for (const { side, frames, cpuMs } of returns) cpuMs.push(await replay(side, frames));

      rows.push([title, returns.map(({ bytes, cpuMs }) => [bytes, median(cpuMs.slice(1))])]);
    }
    report(
      ["a client returns to", "bytes, both ways", `CPU ms of the node for ${figure(CROWD)} clients`],
      rows,
    );
  });
}

/** The way of one client to the node of a side, whatever port that has. */
class Way {
  isOpen = true;
  /** Of the latest connection. */
  frames: string[] = [];
  socket: Socket | undefined = undefined;
  readonly WebSocket: new (
    url: string,
  ) => object;

  constructor(side: Side) {
    const way = this;

    this.WebSocket = class extends WebSocket {
      constructor(url: string) {
        if (!way.isOpen) throw new Error("the network is away");

        super(url.replace("//node/", `//127.0.0.1:${side.node.port}/`));
        way.frames = [];
        this.once("upgrade", ({ socket }) => {
          way.socket = socket;
        });
      }

      override send(frame: string): void {
        way.frames.push(frame);
        super.send(frame);
      }
    };
  }
}

/** Resolves with the bytes of the new connection, and the frames that the client has sent on it up to its join. */
async function comeBack(
  side: Side,
  topic: string,
  changes: number,
): Promise<{ bytes: number; frames: string[] }> {
  const version: ClientModule = side.isRelease ? await import(releaseClient) : { connect, documentProvider };

  const way = new Way(side);
  const client = version.connect("ws://node/socket", { transport: way.WebSocket });
  const provider = topic.startsWith("doc:") ? version.documentProvider(client, topic) : undefined;
  const room = client.channel(topic);
  await room.join();

  way.isOpen = false;
  await side.restart();
  const expected = await change(side, topic, changes);

  // The listener is first called with the state that the client still has.
  let states = 0;
  room.onState(() => states++);
  way.isOpen = true;

  await until(() => states > 1 && (provider?.isSynced ?? true), "the client is back");
  if (contentOf(room.state) !== expected) throw new Error(`a client of ${topic} has a wrong state`);

  const { bytesRead = Number.NaN, bytesWritten = Number.NaN } = way.socket ?? {};
  const frames = way.frames.slice(0, way.frames.findIndex((frame) => frame.includes("phx_join")) + 1);
  provider?.destroy();
  client.disconnect();
  return { bytes: bytesRead + bytesWritten, frames };
}

/** Another client makes the changes. Resolves with the content that it has then. */
async function change(side: Side, topic: string, changes: number): Promise<string> {
  const { port } = side.node;
  const client = connect(`ws://127.0.0.1:${port}/socket`);

  if (topic.startsWith("doc:")) {
    const provider = documentProvider(client, topic);
    await until(() => provider.isSynced, "the writer has the document");
    provider.doc.getText().insert(50_000, "a".repeat(changes));
    await provider.whenSaved();
    provider.destroy();
  } else {
    const writer = await Client.join(port, topic);
    const below = repeatableRandom();
    for (let count = 0; count < changes; count++)
      await writer.push("act", { id: below(10_000), x: below(1_000) });
    writer.close();
  }

  const room = client.channel(topic);
  await room.join();
  const content = contentOf(room.state);
  client.disconnect();
  return content;
}

/** Without the user's name, which a view adds. */
function contentOf(state: unknown): string {
  return JSON.stringify({ ...Object(state), me: undefined });
}

/** Sends the frames of one return on many connections at once. Resolves with the node's CPU time until all have a state. */
async function replay(side: Side, frames: readonly string[]): Promise<number> {
  const url = `ws://127.0.0.1:${side.node.port}/socket/websocket?vsn=2.0.0`;
  const beforeS = await side.cpuSeconds();
  let states = 0;

  const sockets = Array.from({ length: CROWD }, () => {
    const socket = new WebSocket(url, { perMessageDeflate: false, skipUTF8Validation: true });
    socket.on("open", () => {
      for (const frame of frames) socket.send(frame);
    });
    socket.on("message", (data: Buffer) => {
      if (/"room_state"|"phx_room_pieces"/.test(data.toString("latin1", 0, 100))) states++;
    });
    return socket;
  });
  await until(() => states === CROWD, "all clients have a state");

  const cpuMs = ((await side.cpuSeconds()) - beforeS) * 1_000;
  await Promise.all(sockets.map(close));
  return cpuMs;
}

function close(socket: WebSocket): Promise<unknown> {
  socket.close();
  return once(socket, "close");
}
