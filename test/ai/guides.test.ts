/** The pages of the SDK's guides show the same with a room as with the SDK's route. `servers/ai/guides-kill.test.ts` adds a kill. */
import { describe, it, onTestFinished } from "vitest";
import { createEndpoint, memoryStore } from "../../src/index.js";
import { guideSocket } from "../support/ai/guide-app.js";
import { expectSameAsRoute, guideCases } from "../support/ai/guide-cases.js";
import { until } from "../support/wait.js";
import { sdks } from "./sdks.js";

describe.each(sdks)("version $version", (sdk) => {
  describe.each([
    { how: "in one page", reloads: false },
    { how: "with reloads", reloads: true },
  ])("$how", ({ reloads }) => {
    it.each(Object.keys(guideCases))("shows the same for %s", async (name) => {
      const paused: (() => void)[] = [];
      const pause = () => new Promise<void>((resolve) => paused.push(resolve));

      const logger = { ...console, debug() {}, info() {}, warn() {} };
      const endpoint = createEndpoint({
        sockets: { "/socket": guideSocket(sdk, pause) },
        store: memoryStore(),
        logger,
      });
      const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
      onTestFinished(() => endpoint.stop());

      await expectSameAsRoute(sdk, name, `ws://127.0.0.1:${port}/socket`, {
        reloads,
        untilPaused: () => until(() => paused.length > 0, "the model is asked"),
        goOn: async () => paused.shift()?.(),
      });
    });
  });
});
