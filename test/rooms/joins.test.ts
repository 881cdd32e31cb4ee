import { describe, expect, it } from "vitest";
import { counter } from "../support/rooms/room-apps.js";
import { delay, pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

describe("a join", () => {
  it.each([0, 50, 150, 250])(
    "waits until its node hears the others, so it misses no change that is made after %i ms",
    async (delayMs) => {
      const [node] = await cluster().startThree(counter);
      const [owner] = await cluster().ownerAndOthers(() => settled(node.endpoint.room("room:1").call("add")));
      const newcomer = cluster().live.find((other) => other !== owner && other !== node) ?? node;
      newcomer.subscribeMs = 100;

      const ada = await newcomer.connect("room:1");
      const added = delay(delayMs).then(() => owner.endpoint.room("room:1").call("add"));
      await settled(Promise.all([ada.push("phx_join"), added]));
      await pass(10);

      expect(ada.state).toMatchObject({ count: 2 });
    },
  );

  it("gets the version and the epoch that the clients of other nodes have", async () => {
    const [n1, n2] = await cluster().startThree(counter);
    const ada = await n1.join("room:1");
    await ada.ask("add");
    await ada.ask("tick", { until: 2 });

    const bob = await n2.join("room:1", "Bob");
    expect(bob.payloads("room_state")).toEqual(ada.payloads("room_state").slice(-1));
  });
});
