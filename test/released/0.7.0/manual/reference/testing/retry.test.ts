// retry.test.ts
import { channel, createEndpoint, socket } from "simurgh";
import { connect, takeErrors } from "simurgh/testing";
import { expect, test, vi } from "vitest";

test("a failed save is retried", async () => {
  vi.useFakeTimers();
  const down = new Error("the database is down");
  const save = vi.fn(async () => {}).mockRejectedValueOnce(down).mockRejectedValueOnce(down);
  const page = channel()
    .state(() => ({}))
    .join()
    .action("edit", (room) => room.after(5_000, "autosave"))
    .timer("autosave", (room) => room.start("save"))
    .task("save", save);

  const app = socket().channel("page:*", page);
  const endpoint = createEndpoint({ sockets: { "/socket": app } });
  const room = (await connect(endpoint)).channel("page:1");
  await room.join();
  await room.push("edit");
  await vi.advanceTimersByTimeAsync(10_000);

  expect(await takeErrors(endpoint)).toEqual([down, down]);
  expect(save).toHaveBeenCalledTimes(3);
  await endpoint.stop();
  vi.useRealTimers();
});
