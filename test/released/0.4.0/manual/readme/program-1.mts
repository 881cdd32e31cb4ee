import { channel } from "simurgh";

export const prices = channel<{ tick: { symbol: string; price: number } }>()
  .latest("tick", (tick) => tick.symbol)
  .join(() => {});
