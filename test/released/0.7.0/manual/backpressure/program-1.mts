import { channel } from "simurgh";

type Tick = { symbol: string; price: number; version: number };
type Events = { tick: Tick; first: { ticks: Tick[] } };

export const prices = channel<Events>()
  .latest("tick", (tick) => tick.symbol)
  .join();

declare function readPrices(): Promise<Tick[]>;{
const prices = channel<Events>()
  .latest("tick", (tick) => tick.symbol)
  .join((ch) => {
    ch.afterJoin(async () => ch.push("first", { ticks: await readPrices() }));
  });
}