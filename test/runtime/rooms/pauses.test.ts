import { channel } from "simurgh";
import { afterEach, describe, expect, it, vi } from "vitest";
import { SLICE_MS } from "../../../src/runtime/rooms/limits/pacer.js";
import { pass, type RoomClient, settled, useRoomCluster } from "../../support/room-cluster.js";

const cluster = useRoomCluster();
afterEach(() => void vi.restoreAllMocks());

describe("a fan-out that pauses", () => {
  it("gives the caller its state before its reply, and the others theirs afterwards", async () => {
    const now = performance.now.bind(performance);
    let spentMs = 0;
    vi.spyOn(performance, "now").mockImplementation(() => now() + spentMs);

    const viewers: string[] = [];
    const room = channel<Record<never, never>, { name: string }>()
      .state(() => ({ count: 0 }))
      .view(({ count }, { name }) => {
        // Each view takes a whole slice.
        spentMs += SLICE_MS;
        viewers.push(name);
        return { count, name };
      })
      .join(() => {})
      .action("add", (room) => void room.state.count++);

    const node = await cluster().start(room);
    const others: RoomClient[] = [];
    for (const name of ["a", "b", "c", "d", "e"]) others.push(await node.join("room:1", name));
    const caller = await node.join("room:1", "caller");
    viewers.length = 0;
    caller.order.length = 0;

    await settled(caller.push("add"));
    await pass(100);

    expect(caller.order).toEqual(["room_state", "phx_reply"]);
    // The caller has joined last, so only a pause lets it overtake the others.
    expect(viewers.at(-1)).toBe("e");
    expect(viewers).toHaveLength(6);
    for (const { state } of [caller, ...others]) expect(state).toMatchObject({ count: 1 });
  });
});
