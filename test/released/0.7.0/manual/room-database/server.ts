declare function findTable(topic: string): Promise<{ players: string[]; isOpen: boolean } | undefined>; declare function hasTicket(name: string): Promise<boolean>; declare function saveTable(topic: string, state: object): Promise<void>;

// server.ts
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

type Assigns = { name: string };

async function load(topic: string) {
  return (await findTable(topic)) ?? error({ reason: "no such table" });
}

const table = channel<object, Assigns>()
  .state(load, { idleMs: 600_000 })
  .join();

table
.internalAction("seat", z.object({ name: z.string() }), (room, { name }) => {
  if (room.state.players.length === 4) return error({ reason: "table is full" });

  room.state.players.push(name);
})
.on("sit_down", async (ch) => {
  if (!(await hasTicket(ch.assigns.name))) return error({ reason: "no ticket" });

  return ch.call("seat", { name: ch.assigns.name });
})
;

table
.action("finish", (room) => {
  room.start("save");
  room.end();
})
.idle((room) => room.start("save"))
.task("save", { retryMs: 60 * 60_000 }, (task) => saveTable(task.topic, task.state))
;

const poll = channel().state(() => ({ isOpen: true })).join().internalAction("close", (room) => { room.state.isOpen = false; }); const endpoint = createEndpoint({ sockets: { "/socket": socket().channel("poll:*", poll) } }); await endpoint.listen(4000);{
const room = endpoint.room("poll:lunch");

const reply = await room.call("close", {}, { id: "closed-by-job-17" });
if (reply.status !== "ok") throw new Error(reply.response.reason);

console.log(await room.state());
}