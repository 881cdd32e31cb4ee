import { expect, it } from "vitest";
import { Batch, EncodedFrame } from "../../src/channels/delivery/encoded-frame.js";
import type { Frame } from "../../src/channels/frame.js";
import type { BunSocket } from "../../src/transports/bun/api.js";
import { BunSink } from "../../src/transports/bun/sink.js";

/** Creates a sink on a fake Bun socket that writes up to `capacity` bytes at once, and queues the rest. */
function connect(capacity = Number.POSITIVE_INFINITY, frameBytesMax = 10_000_000, compress = false) {
  const log: string[] = [];
  const compressions: (boolean | undefined)[] = [];
  let queued = 0;
  let isCorked = false;
  // With `cork` Bun writes at the end, unless data is queued already.
  const send = (message: string | Uint8Array, isCompressed?: boolean): number => {
    compressions.push(isCompressed);
    log.push(`${isCorked ? "corked " : ""}${message}`);
    const wasQueued = queued > 0;
    queued = Math.max(0, queued + message.length - capacity);
    return isCorked ? (wasQueued ? -1 : message.length) : queued > 0 ? -1 : message.length;
  };
  const socket: BunSocket = {
    data: undefined,
    send,
    cork(callback) {
      isCorked = true;
      callback(socket);
      isCorked = false;
    },
    getBufferedAmount: () => queued,
    close: (code, reason) => {
      log.push(`close ${code}`);
      sink.closed(code, reason);
    },
    ping: () => {},
    terminate: () => sink.closed(1006, ""),
  };
  const handler = {
    onText: (text: string) => void log.push(`text ${text.length}`),
    onBinary: (bytes: Uint8Array) => void log.push(`bytes ${bytes.length}`),
    onDrain: () => void log.push("drain"),
    onClose: (code: number) => void log.push(`closed ${code}`),
  };
  const reports = { exceeded: () => void log.push("exceeded") };
  const mount = { path: "/socket", websocket: { frameBytesMax, compress }, guards: { reports } };
  const sink = new BunSink(mount, () => handler);
  sink.opened(socket);
  const flush = (bytes: number) => {
    queued -= bytes;
    sink.drained();
  };
  return { sink, log, flush, compressions };
}

const frame = (text: string): Frame => new EncodedFrame(text);

it("BunSink sends all frames of a batch in one write, in order", () => {
  const { sink, log } = connect();
  expect([sink.write(frame("a")), sink.writeAll(new Batch([frame("b"), frame("c")]))]).toEqual([true, true]);
  expect(log).toEqual(["a", "corked b", "corked c"]);
});

it("BunSink does not let Bun compress a message above 1 MiB, which would block the node", () => {
  const { sink, compressions } = connect(undefined, undefined, true);
  const frames = [frame("x".repeat(1_048_576)), frame("x".repeat(1_048_577))];
  for (const one of frames) sink.write(one);
  sink.writeAll(new Batch(frames));

  expect(compressions).toEqual([true, false, true, false]);
});

it("BunSink reports a full buffer, and calls onDrain when the buffer is empty", () => {
  const { sink, log, flush } = connect(2);
  expect([sink.write(frame("12")), sink.write(frame("12345"))]).toEqual([true, false]);
  expect(sink.queuedBytes).toBe(3);
  flush(1);
  expect(log).not.toContain("drain");
  flush(2);
  expect(log.at(-1)).toBe("drain");
  expect([sink.writeAll(new Batch([frame("12345")])), sink.writeAll(new Batch([frame("1")]))]).toEqual([
    true,
    false,
  ]);
});

it("BunSink handles messages after resume, and closes a paused client that sends too many bytes", () => {
  const { sink, log } = connect();
  sink.pause();
  sink.received("x".repeat(600_000));
  sink.resume();
  sink.pause();
  sink.received("x".repeat(600_000));
  expect(log).toEqual(["text 600000", "text 600000"]);
  sink.received("x".repeat(600_000));
  expect(log.slice(2)).toEqual(["close 1008", "closed 1008"]);
});

it("BunSink closes a client that sends pings but does not read the pongs", () => {
  const { sink, log, flush } = connect(2);
  const ping = (times: number) => {
    for (let i = 0; i < times; i++) sink.pingReceived(125);
  };
  ping(20_000);
  sink.write(frame("123"));
  ping(8_000);
  flush(1);
  sink.write(frame("123"));
  ping(8_000);
  expect(log).not.toContain("closed 1006");
  ping(300);
  expect(log.at(-1)).toBe("closed 1006");
});

it("BunSink closes the connection with 1009 if a message exceeds frameBytesMax", () => {
  const { sink, log } = connect(Number.POSITIVE_INFINITY, 5);
  sink.received("ééx");
  sink.received("ééé");
  expect(log).toEqual(["text 3", "exceeded", "close 1009", "closed 1009"]);
});
