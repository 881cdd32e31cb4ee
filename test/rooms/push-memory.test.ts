import { channel } from "simurgh";
import { expect, it } from "vitest";
import { collectGarbage } from "../support/collect-garbage.js";
import { useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

it("frees the payload of a client's last push after its reply", async () => {
  const payloads: WeakRef<object>[] = [];
  const room = channel()
    .state(() => ({}))
    .join(() => {})
    .internalAction("note", () => {})
    .on("upload", (ch, payload) => {
      payloads.push(new WeakRef(Object(payload)));
      return ch.call("note");
    });
  const ada = await (await cluster().start(room)).join("room:1");

  await ada.ask("upload", { rows: [] }, "once:1");
  collectGarbage();

  expect(payloads.map((payload) => payload.deref())).toEqual([undefined]);
});
