import { channel, error } from "simurgh";
import { z } from "zod";

const choice = z.object({ seat: z.string().max(4) });

export const show = channel()
  .state(() => ({ held: [] as string[], invoice: "" }))
  .join()
  .action("hold", choice, (room, { seat }) => {
    if (room.state.held.includes(seat)) return error({ reason: "taken" });

    room.state.held.push(seat);
    room.after(5 * 60_000, "release", seat);
  })
  .timer("release", (room, seat) => {
    room.state.held = room.state.held.filter((other) => other !== seat);
  });

show
.action("buy", choice, (room, { seat }) => room.cancel("release", seat))
;

declare function sendInvoice(options: { idempotencyKey: string; signal?: AbortSignal }): Promise<string>;show
.action("pay", (room) => room.start("invoice"))
.task("invoice", async (task) => {
  // A room has one invoice, so its topic can be the key.
  const number = await sendInvoice({ idempotencyKey: task.topic, signal: task.signal });

  await task.update((room) => {
    room.state.invoice = number;
  });
})
;

declare function insertOrderOnce(id: string, item: string): Promise<void>;{
const shop = channel()
  .state(() => ({ unsaved: {} as Record<string, string> }))
  .join()
  .action("order", z.object({ item: z.string().max(100) }), (room, { item }) => {
    const id = crypto.randomUUID();
    room.state.unsaved[id] = item;
    room.start("save", id);
  })
  .task("save", async (task) => {
    const item = task.state.unsaved[task.key];
    if (item !== undefined) await insertOrderOnce(task.key, item); // on conflict do nothing

    await task.update((room) => {
      delete room.state.unsaved[task.key];
    });
  });
}

show
.task("invoice", { retryMs: 60 * 60_000 }, async (task) => {
  await sendInvoice({ idempotencyKey: task.topic });
})
.givenUp((room, { name }) => {
  if (name === "invoice") room.state.invoice = "failed";
})
;

const lobby = channel().state(() => ({})).join().internalAction("sold_out", z.object({ topic: z.string() }), () => {}); import { createEndpoint, socket } from "simurgh"; const endpoint = createEndpoint({ sockets: { "/socket": socket().channel("lobby", lobby) } });show
.task("report", async (task): Promise<void> => {
  const reply = await endpoint.room("lobby").call("sold_out", { topic: task.topic });

  // A failed call doesn't throw, so throw here to get a retry.
  if (reply.status !== "ok") throw new Error(reply.response.reason);
})
;