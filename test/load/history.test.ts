import { expect, it, onTestFinished } from "vitest";
import { channel, createEndpoint, socket } from "../../src/index.js";
import { LoadHarness } from "../support/load/load-run.js";
import { until } from "../support/wait.js";

it("repeats a push without a reply so that the server broadcasts it once", async () => {
  const messages = 10;
  const handled = new Set<string | undefined>();
  let repeats = 0;

  const chat = channel<{ shout: object }>()
    .history("shout")
    .join(() => {})
    .on("shout", (ch, payload) => {
      ch.broadcast("shout", Object(payload));
      if (handled.has(ch.pushId)) repeats++;
      else endpoint.disconnect("everybody");
      handled.add(ch.pushId);
    });
  const guests = socket({ id: () => "everybody", user: () => null }).channel("chat:*", chat);
  const endpoint = createEndpoint({ sockets: { "/socket": guests } });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  onTestFinished(() => endpoint.stop());

  const load = new LoadHarness(
    {
      url: `ws://127.0.0.1:${port}/socket`,
      connections: 1,
      topics: { name: "chat:{n}", history: true },
      publish: { event: "shout", rate: messages },
      duration: "1s",
    },
    1,
  );
  onTestFinished(() => load.close());
  const { counters } = load.collector;

  await load.joined();
  await load.publish(messages);
  await until(() => counters.replies === counters.published, "all pushes have a reply");
  await load.finish();

  expect(repeats).toBeGreaterThan(0);
  expect(counters).toMatchObject({ delivered: counters.published, duplicated: 0, lost: 0 });
});
