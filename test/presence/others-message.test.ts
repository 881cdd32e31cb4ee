import { expect, it } from "vitest";
import { toObjectJson } from "../../src/channels/delivery/payload.js";
import { OthersMessage } from "../../src/presence/others-message.js";

it.for([[], ["own"], ["a"], ["own", "a"], ["a", "own"], ['"ü,', "own", "7"]].map((keys) => ({ keys })))(
  "a reader gets $keys without its own key",
  ({ keys }) => {
    const patchOf = (some: string[]) => Object.fromEntries(some.map((key) => [key, { name: key }]));
    const others = keys.filter((key) => key !== "own");

    for (const rest of [{}, { count: 3 }]) {
      const message = new OthersMessage({ patch: patchOf(keys), ...rest });
      expect(JSON.parse(toObjectJson(message.payloadFor("own")))).toEqual({
        patch: patchOf(others),
        ...rest,
      });
      expect(message.hasNewsFor("own")).toBe(others.length > 0 || "count" in rest);
    }
  },
);
