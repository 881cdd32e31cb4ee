import { LINE_NUMBER } from "../../channels/protocol/extensions.js";
import { copyText } from "../../shared/copy-text.js";

/** Returns undefined if the body is too large or the client disconnected. */
export async function readBody(
  body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  bytesMax: number,
): Promise<Buffer | undefined> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;

  try {
    // The rest of a large body is read and dropped. If the connection were closed, the client might not receive the
    // response.
    for await (const chunk of body) {
      bytes += chunk.length;
      if (bytes <= bytesMax) chunks.push(chunk);
    }
  } catch {
    return undefined;
  }

  return bytes > bytesMax ? undefined : Buffer.concat(chunks);
}

/** Maximum number of lines in a body. Further lines are ignored, as in Phoenix. */
const LINES_MAX = 100;

function isBase64(text: string): boolean {
  return text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text);
}

/** A line is text if it begins with `[`, otherwise binary in base64. */
export function messageOf(line: string): string | Uint8Array {
  return line.startsWith("[") ? copyText(line) : Buffer.from(line, "base64");
}

export interface PostBody {
  readonly messages: readonly (string | Uint8Array)[];
  /** Why the rest is left out: a line is invalid or too large. */
  readonly fault?: "invalid" | "frameBytesMax";
}

/**
 * Splits a body into messages. With the type `application/x-ndjson` each line is a message. Any other body is one text message.
 * A numbered line stays text, which any node can forward to its session.
 */
export function splitBody(contentType: string | undefined, body: string, frameBytesMax: number): PostBody {
  const hasLines = contentType === "application/x-ndjson";
  const lines = hasLines ? body.split(/\r?\n/, LINES_MAX) : [body];
  const messages: (string | Uint8Array)[] = [];

  for (const line of lines) {
    const bare = hasLines ? line.replace(LINE_NUMBER, "") : line;
    const isBinary = hasLines && !bare.startsWith("[");
    if (isBinary && !isBase64(bare)) return { messages, fault: "invalid" };

    const length = isBinary ? Buffer.byteLength(bare, "base64") : bare.length;
    if (length > frameBytesMax) return { messages, fault: "frameBytesMax" };
    messages.push(hasLines ? messageOf(line) : copyText(line));
  }

  return { messages };
}
