// table.test.ts
import { channel, createEndpoint, socket } from "simurgh";
import { connect } from "simurgh/testing";
import { expect, test, vi } from "vitest";

const table = channel<object, { name: string }>()
  .state(() => ({ gone: [] as string[] }), { idleMs: 3_600_000 })
  .join(() => {})
  .leave({ afterMs: 20_000 }, (room, member) => {
    room.state.gone.push(member.assigns.name);
  })
  .action("resign", (room) => room.member && room.remove(room.member));

const app = socket({
  connect: ({ params }) => ({ name: String(params.name) }),
  user: ({ assigns }) => assigns.name,
}).channel("table:*", table);

test("a seat is kept for 20 seconds", async () => {
  vi.useFakeTimers();
  const endpoint = createEndpoint({ sockets: { "/socket": app } });
  const sitDown = async (name: string) => {
    const client = await connect(endpoint, { params: { name } });
    const room = client.channel("table:1");
    await room.join();
    return { client, room };
  };
  const ann = await sitDown("Ann");
  let bob = await sitDown("Bob");

  // Bob returns in time.
  await bob.client.disconnect();
  await vi.advanceTimersByTimeAsync(19_000);
  bob = await sitDown("Bob");
  await vi.advanceTimersByTimeAsync(60_000);
  expect(await ann.room.state()).toEqual({ gone: [] });

  // Bob stays away.
  await bob.client.disconnect();
  await vi.advanceTimersByTimeAsync(20_000);
  expect(await ann.room.state()).toEqual({ gone: ["Bob"] });

  // Ann is removed.
  await ann.room.push("resign");
  const closes = await ann.room.received("phx_close");
  expect(closes).toMatchObject([{ reason: "removed from room" }]);

  await endpoint.stop();
  vi.useRealTimers();
});
