import { channel } from "simurgh";

type Tick = { symbol: string; price: number };

export const prices = channel<{ tick: Tick }>()
  .latest("tick", (tick) => tick.symbol)
  .join(() => {});
