import { expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { pass, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const board = channel()
  .state(() => ({ count: 0, text: "x".repeat(5_000) }))
  .join(() => {})
  .action("add", (room) => void room.state.count++);

it("a client whose pongs are late skips states, although its socket has room", async () => {
  const node = await cluster().start(board);
  const [slow, writer] = [await node.join("room:1"), await node.join("room:1")];
  const answerPing = (id: number) => slow.session.onPong(id);
  await pass(100);
  // The ping of the join. The next one follows the first state, and stays unanswered.
  answerPing(1);
  await pass(1_000);

  for (let i = 0; i < 5; i++) await writer.ask("add");
  expect(slow.state).toMatchObject({ count: 0 });

  answerPing(2);
  await pass(1_000);
  expect(slow.payloads("room_state")).toMatchObject([{ state: { count: 0 } }, { state: { count: 5 } }]);
});

it("a client whose pongs are late gets its own change before the reply", async () => {
  const slow = await (await cluster().start(board)).join("room:1");
  await pass(100);
  slow.session.onPong(1);
  await pass(1_000);

  await slow.ask("add");
  expect(slow.order.slice(-2)).toEqual(["room_state", "phx_reply"]);
  expect(slow.state).toMatchObject({ count: 1 });
});
