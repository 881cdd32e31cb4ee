/** A line of JSON, and then any bytes. */
export interface HeadAndBody<Head> {
  readonly head: Head;
  readonly body: Buffer;
}

export function joinHeadAndBody(head: unknown, ...body: readonly Uint8Array[]): Buffer {
  return Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`), ...body]);
}

/** The body is a part of `bytes`, not a copy. */
export function splitHeadAndBody<Head>(bytes: Buffer): HeadAndBody<Head> {
  const end = bytes.indexOf("\n");
  return { head: JSON.parse(bytes.toString("utf8", 0, end)), body: bytes.subarray(end + 1) };
}
