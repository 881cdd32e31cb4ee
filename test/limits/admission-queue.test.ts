import { expect, it } from "vitest";
import { AdmissionQueue } from "../../src/limits/admission-queue.js";

function setUp(...clients: string[]) {
  const time = { nowMs: 0 };
  const queue = new AdmissionQueue<string>({ monotonic: () => time.nowMs }, 2_000);
  for (const client of clients) queue.add(client);

  const serve = () => {
    const client = queue.peek();
    if (client !== undefined) queue.delete(client);
    return client;
  };
  return { time, queue, serve };
}

it("serves clients in the order of their arrival while the wait is short", () => {
  const { time, serve } = setUp("a", "b", "c");
  time.nowMs = 1_999;

  expect([serve(), serve(), serve(), serve()]).toEqual(["a", "b", "c", undefined]);
});

it("serves the newest client first once the oldest has waited for 2 s", () => {
  const { time, queue, serve } = setUp("a", "b", "c", "gone");
  time.nowMs = 2_000;
  queue.delete("gone");
  expect(serve()).toBe("c");

  queue.add("d");
  expect([serve(), serve(), serve(), serve()]).toEqual(["d", "b", "a", undefined]);
});

it("returns to the order of arrival when the old clients have left", () => {
  const { time, queue, serve } = setUp("old");
  time.nowMs = 5_000;
  queue.add("a");
  queue.add("b");
  queue.delete("old");

  expect([serve(), serve()]).toEqual(["a", "b"]);
});
