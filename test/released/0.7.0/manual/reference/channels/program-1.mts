import { channel } from "simurgh";
import { z } from "zod";

const priceChanged = z.object({
  topic: z.string(),
  event: z.literal("price"),
  payload: z.object({ cents: z.number() }),
});

export const watchlist = channel<{ price: { topic: string; cents: number } }>()
  .join((ch) => ch.subscribe("stock:ACME"))
  .info((ch, message) => {
    const { data } = priceChanged.safeParse(message);
    if (data) ch.push("price", { topic: data.topic, cents: data.payload.cents });
  });
