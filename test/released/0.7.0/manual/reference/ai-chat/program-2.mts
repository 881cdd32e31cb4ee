import type { UIMessageChunk } from "ai";

/** `upload` stores a file, and returns a URL from which the browser can load it. */
export const storeFiles = (upload: (file: Blob) => Promise<string>) =>
  new TransformStream<UIMessageChunk, UIMessageChunk>({
    async transform(chunk, output) {
      if (!("url" in chunk) || !chunk.url.startsWith("data:")) return output.enqueue(chunk);

      const file = await (await fetch(chunk.url)).blob();
      output.enqueue({ ...chunk, url: await upload(file) });
    },
  });
