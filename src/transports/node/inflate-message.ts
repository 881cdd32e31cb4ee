import { constants, inflateRaw, inflateRawSync, type ZlibOptions } from "node:zlib";

/** The end of each compressed block. The protocol leaves it out. */
export const BLOCK_END = Buffer.of(0, 0, 0xff, 0xff);

/** To compress or inflate more than this would block the node for milliseconds, so a thread of `node:zlib` does it. */
export const BLOCKING_BYTES_MAX = 131_072;

/** Each stream costs a new zlib, so a message of many tiny ones would be expensive. */
const STREAMS_MAX = 16;

/** How far back compressed data can refer. */
const WINDOW_BYTES = 32_768;

/** Large messages are inflated one at a time. Otherwise many clients could each fill `frameBytesMax` with a few bytes. */
let lastInThread: Promise<void> = Promise.resolve();

export interface Inflated {
  readonly buffer: Buffer;
  /** `bytesWritten`: how much of the input belongs to the stream. */
  readonly engine: { readonly bytesWritten: number };
}

/**
 * Decompresses a message of permessage-deflate. Undefined: it is invalid, or larger than `bytesMax`.
 *
 * RFC 7692 allows further blocks after a final one, where zlib stops. So the rest is read as a new stream, with the same window.
 */
export async function inflateMessage(data: Buffer, bytesMax: number): Promise<Buffer | undefined> {
  let input = Buffer.concat([data, BLOCK_END]);
  let message: Buffer | undefined;

  for (let streams = 0; streams < STREAMS_MAX; streams++) {
    const inflated = await inflateStream(input, bytesMax, message?.subarray(-WINDOW_BYTES));
    if (inflated === undefined) return undefined;

    message = message === undefined ? inflated.buffer : Buffer.concat([message, inflated.buffer]);
    if (message.length > bytesMax) return undefined;

    input = input.subarray(inflated.engine.bytesWritten);
    if (input.length <= BLOCK_END.length) return message;
  }
  return undefined;
}

/** Tries the main thread first: a small message would wait for another thread much longer than it takes. */
async function inflateStream(
  input: Buffer,
  bytesMax: number,
  window: Buffer | undefined,
): Promise<Inflated | undefined> {
  const options = { finishFlush: constants.Z_SYNC_FLUSH, info: true, dictionary: window };
  try {
    const maxOutputLength = Math.min(bytesMax, BLOCKING_BYTES_MAX);
    // The types of Node do not know what `info` returns.
    return inflateRawSync(input, { ...options, maxOutputLength }) as unknown as Inflated;
  } catch (cause) {
    const isLarge = Object(cause).code === "ERR_BUFFER_TOO_LARGE" && bytesMax > BLOCKING_BYTES_MAX;
    if (!isLarge) return undefined;
  }

  const threadOptions = { ...options, maxOutputLength: bytesMax, chunkSize: BLOCKING_BYTES_MAX };
  const inflating = lastInThread.then(() => inflateInThread(input, threadOptions));
  lastInThread = inflating.then(() => undefined);
  return inflating;
}

function inflateInThread(input: Buffer, options: ZlibOptions): Promise<Inflated | undefined> {
  return new Promise((resolve) => {
    // The types of Node do not know what `info` returns.
    inflateRaw(input, options, (error, result) =>
      resolve(error ? undefined : (result as unknown as Inflated)),
    );
  });
}
