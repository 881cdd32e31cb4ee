import { describe, expect, it } from "vitest";
import { splitBody } from "../../src/transports/long-poll/post-body.js";

const ndjson = "application/x-ndjson";

describe("the body of a post", () => {
  it("is one text message unless its content type is exactly application/x-ndjson", () => {
    for (const type of [
      undefined,
      "application/json",
      "text/plain",
      `${ndjson}; charset=utf-8`,
      "Application/X-NDJSON",
    ]) {
      expect(splitBody(type, "[1]\n[2]", 99)).toEqual({ messages: ["[1]\n[2]"] });
    }
  });

  it("consists of lines with text or base64", () => {
    const body = "[1]\r\nAAEBCAUxMnJvb206YmluY2h1bmsBAg==\n[2]";
    const bytes = Buffer.from("00010108053132726f6f6d3a62696e6368756e6b0102", "hex");
    expect(splitBody(ndjson, body, 99)).toEqual({ messages: ["[1]", bytes, "[2]"] });
  });

  it("contains an empty binary message for an empty line", () => {
    expect(splitBody(ndjson, "[1]\n", 99)).toEqual({ messages: ["[1]", Buffer.alloc(0)] });
    expect(splitBody(ndjson, "", 99)).toEqual({ messages: [Buffer.alloc(0)] });
  });

  it.each(["{}", " [1]", "A", "AAA", "AA=A", "A_-A", "AAAA=", "ä"])(
    "is read up to the first invalid line: %j",
    (line) => {
      expect(splitBody(ndjson, `[1]\n${line}\n[2]`, 99)).toEqual({ messages: ["[1]"], fault: "invalid" });
    },
  );

  it("is read up to 100 lines", () => {
    const lines = Array.from({ length: 101 }, (_, i) => `[${i}]`);
    expect(splitBody(ndjson, lines.join("\n"), 99)).toEqual({ messages: lines.slice(0, 100) });
  });
});
