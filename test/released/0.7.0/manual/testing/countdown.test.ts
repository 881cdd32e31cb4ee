// countdown.test.ts
import { channel, createEndpoint, socket } from "simurgh";
import { connect } from "simurgh/testing";
import { expect, test, vi } from "vitest";

const countdown = channel()
  .state(() => ({ isOver: false }))
  .join()
  .action("start", (room) => room.after(10_000, "end"))
  .timer("end", (room) => {
    room.state.isOver = true;
  });

test("the countdown ends after 10 seconds", async () => {
  vi.useFakeTimers();
  const app = socket().channel("countdown:*", countdown);
  const endpoint = createEndpoint({ sockets: { "/socket": app } });
  const room = (await connect(endpoint)).channel("countdown:1");

  await room.join();
  await room.push("start");
  await vi.advanceTimersByTimeAsync(10_000);

  expect(await room.state()).toEqual({ isOver: true });
  await endpoint.stop();
  vi.useRealTimers();
});
