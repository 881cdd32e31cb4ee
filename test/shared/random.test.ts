import { expect, it } from "vitest";
import { type Random, randomText } from "../../src/shared/random.js";

it("writes the given number of random bytes as text", () => {
  const random: Random = { fraction: () => 0, bytes: (length) => new Uint8Array(length).fill(255) };

  expect(randomText(random, 2, "hex")).toBe("ffff");
  expect(randomText(random, 3, "base64url")).toBe("____");
});
