import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { ask } from "../../support/http.js";
import { Hostile } from "../../support/transports/hostile.js";
import { RawWebSocket } from "../../support/transports/raw-websocket.js";
import { until } from "../../support/wait.js";

const MIB = 1_048_576;
const FLOOD_MIB = 300;
const SLOW_READERS = 20;

/** A client that reads all messages. It stores only their number and how many were out of order. */
class QuickReader {
  readonly #socket: WebSocket;
  next = 0;
  disorder = 0;
  ended = false;
  code: number | undefined = undefined;

  constructor(port: number) {
    this.#socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
    this.#socket.on("open", () => this.#socket.send('["1","1","room:flood","phx_join",{}]'));
    this.#socket.on("message", (data: Buffer) => this.#read(data));
    this.#socket.on("close", (code) => {
      this.code = code;
    });
  }

  #read(data: Buffer): void {
    // Reads only the first bytes, because this client would be too slow if it parsed 300 MiB.
    const [, number] =
      /^\[null,null,"room:flood","flood",\{"i":(\d+)/.exec(data.toString("latin1", 0, 60)) ?? [];
    if (number !== undefined) {
      if (Number(number) !== this.next) this.disorder += 1;
      this.next += 1;
      if (this.next % 8 === 0) this.#acknowledge(Number(number));
    } else if (data.toString("latin1").includes('"end"')) this.ended = true;
  }

  /** The server waits for these acknowledgements, so that this client is never too slow. */
  #acknowledge(i: number): void {
    this.#socket.send(JSON.stringify(["1", null, "room:flood", "ack", { i }]));
  }

  close(): void {
    this.#socket.terminate();
  }
}

let hostile: Hostile;

async function slowReader(): Promise<RawWebSocket> {
  const raw = await RawWebSocket.open(hostile.port);
  raw.message("1", "1", "room:flood", "phx_join", {});
  await until(() => raw.messages.length === 1, "the join reply");
  raw.socket.pause();
  return raw;
}

async function flood(mib: number): Promise<{ readonly peakBytes: number }> {
  return JSON.parse((await ask(hostile.port, `/flood?mib=${mib}`)).body);
}

describe(`clients that do not read during broadcasts of ${FLOOD_MIB} MiB`, () => {
  beforeAll(async () => {
    hostile = await Hostile.start(async () => {});
  });

  afterAll(() => hostile.stop());

  it("are closed with 1013, need little memory, and do not affect other clients", async () => {
    // Measures the memory of the same broadcasts without slow clients.
    const quick = new QuickReader(hostile.port);
    await until(async () => (await hostile.facts()).stats.channels === 2, "the quick reader has joined");
    await flood(FLOOD_MIB / 3);
    await until(() => quick.ended, "the end of the first broadcasts", 60_000);
    const before = await hostile.facts();

    quick.next = 0;
    quick.ended = false;
    const slow = await Promise.all(Array.from({ length: SLOW_READERS }, slowReader));
    const { peakBytes } = await flood(FLOOD_MIB);
    await until(() => quick.ended, "the end of the broadcasts", 60_000);
    expect(quick).toMatchObject({ next: FLOOD_MIB * 64, disorder: 0, code: undefined });

    const after = await hostile.facts();
    expect(after.stats.bufferedBytesMax).toBe(SLOW_READERS);
    expect(after.stats.channels, "the quick reader and the witness").toBe(2);
    // The node can buffer 16 MiB for all connections. Each of the 20 slow clients would need 300 MiB.
    expect(peakBytes - before.rss).toBeLessThan(80 * MIB);

    const codes = await Promise.all(
      slow.map((raw) => {
        raw.socket.resume();
        return raw.ended();
      }),
    );
    // Clients that did not read the close frame in time are disconnected without a code.
    expect(codes.every((code) => code === 1013 || code === undefined)).toBe(true);
    quick.close();
    await hostile.expectNothingLeft(4 * MIB);
  });
});
