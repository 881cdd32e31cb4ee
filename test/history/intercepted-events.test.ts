/** Binary and intercepted events get their position in a frame of its own. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type ChannelContext, channel, socket } from "../../src/index.js";
import { systemClock } from "../../src/system/clock.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { tappedClient } from "../support/clients/tapped-client.js";
import { until } from "../support/wait.js";

const start = useEndpoints();

type Events = { said: object; plain: object };
type Intercept = (ch: Pick<ChannelContext<object, Events>, "push">, said: object) => void | Promise<void>;

/** With the events that each message becomes. */
const kinds: Record<string, { intercept?: Intercept; isBinary?: boolean; count: number }> = {
  "a binary event": { isBinary: true, count: 1 },
  "an intercepted event": { intercept: (ch, said) => ch.push("said", said), count: 1 },
  "an intercepted binary event": { intercept: (ch, said) => ch.push("said", said), isBinary: true, count: 1 },
  "an event that intercept drops": { intercept: () => {}, count: 0 },
  "an event that intercept pushes twice, slowly": {
    async intercept(ch, said) {
      ch.push("said", said);
      await new Promise((resolve) => setImmediate(resolve));
      ch.push("said", said);
    },
    count: 2,
  },
};

describe.each(Object.entries(kinds))("%s", (_name, { intercept, isBinary = false, count }) => {
  const expected = (...numbers: number[]) => numbers.flatMap((n) => Array<number>(count).fill(n));

  async function open() {
    const kept = channel<Events>().history("said", "plain").join();
    const app = socket().channel("chat:*", intercept ? kept.intercept("said", intercept) : kept);
    const { endpoint, port } = await start({ sockets: { "/socket": app } });
    const tapped = tappedClient<typeof app>(port);
    const say = (n: number) => endpoint.broadcast("chat:1", "said", isBinary ? new Uint8Array([n]) : { n });

    async function join(params = {}) {
      const handle = tapped.client.channel("chat:1");
      const heard: unknown[] = [];
      handle.on("said", (said) =>
        heard.push(isBinary ? new Uint8Array(said as ArrayBuffer)[0] : Object(said).n),
      );
      handle.on("plain", () => heard.push("end"));
      await handle.join(params);
      return heard;
    }

    async function finish(...lists: unknown[][]) {
      await endpoint.broadcast("chat:1", "plain", {});
      await until(() => lists.every((heard) => heard.includes("end")), "the last message arrives");
    }
    return { ...tapped, say, join, finish };
  }

  it("reaches a handle that joins later with since, and no other handle again", async () => {
    const { say, join, finish } = await open();
    const sidebar = await join();
    for (const n of [1, 2]) await say(n);
    await until(() => sidebar.length === 2 * count, "the sidebar has both");

    const chat = await join({ since: "-50" });
    await say(3);
    await finish(sidebar, chat);

    for (const heard of [sidebar, chat]) expect(heard).toEqual([...expected(1, 2, 3), "end"]);
  });

  it("arrives once if the connection ends before its position", async () => {
    const { say, join, finish, down, cut } = await open();
    const heard = await join({ since: "" });

    down.hold("phx_position");
    await say(1);
    await until(() => down.count("phx_position") === 1, "the position is on its way");
    cut();
    await finish(heard);

    expect(heard).toEqual([...expected(1), "end"]);
  });
});

it("a busy node doesn't repeat the intercepted events that wait for a later turn when a handle asks for the history", async () => {
  let workedMs = 0;
  const { monotonic } = systemClock;
  const clock = vi.spyOn(systemClock, "monotonic").mockImplementation(() => monotonic() + workedMs);
  onTestFinished(() => clock.mockRestore());
  const slow = channel<Events>()
    .history("said", "plain")
    .join()
    .intercept("said", (ch, said) => {
      // Longer than the node intercepts in one turn.
      workedMs += 12;
      ch.push("said", said);
    });
  const app = socket().channel("chat:*", slow);
  const { endpoint, port } = await start({ sockets: { "/socket": app } });
  const { client } = tappedClient<typeof app>(port);
  const handles = [client.channel("chat:1"), client.channel("chat:1")] as const;
  const lists = handles.map((handle) => {
    const heard: unknown[] = [];
    handle.on("said", (said) => heard.push(Object(said).n));
    handle.on("plain", () => heard.push("end"));
    return heard;
  });
  const numbers = Array.from({ length: 12 }, (_, n) => n);

  await handles[0].join();
  await Promise.all(numbers.map((n) => endpoint.broadcast("chat:1", "said", { n })));
  await handles[1].join({ since: "-50" });
  await until(() => lists.every((heard) => heard.includes(11)), "both have the last event");
  await endpoint.broadcast("chat:1", "plain", {});
  await until(() => lists.every((heard) => heard.includes("end")), "the last message arrives");

  for (const heard of lists) expect(heard).toEqual([...numbers, "end"]);
});
