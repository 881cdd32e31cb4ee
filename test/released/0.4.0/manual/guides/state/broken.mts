// broken.mts
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

type Lot = { amount: number; isOpen: boolean; timer?: NodeJS.Timeout };
const lots = new Map<string, Lot>();

const auction = channel<{ sold: { amount: number; by: string } }, { name: string }>()
  .join(() => {})
  .on("bid", z.object({ amount: z.number() }), ({ topic, assigns }, { amount }) => {
    const lot = lots.get(topic) ?? { amount: 0, isOpen: true };
    if (!lot.isOpen || amount <= lot.amount) return error({ reason: "too low" });

    lot.amount = amount;
    clearTimeout(lot.timer);
    lot.timer = setTimeout(() => close(topic, lot, assigns.name), 10_000);
    lots.set(topic, lot);
    return { amount };
  });

function close(topic: string, lot: Lot, by: string): void {
  lot.isOpen = false;
  endpoint.broadcast(topic, "sold", { amount: lot.amount, by });
}

const app = socket({ connect: ({ params }) => ({ name: String(params.name) }) });
const endpoint = createEndpoint({
  sockets: { "/socket": app.channel("auction:*", auction) },
});
await endpoint.listen(4000);
