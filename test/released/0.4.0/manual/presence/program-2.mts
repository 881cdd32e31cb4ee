import { presence } from "simurgh";

export const people = presence<{ device: string }>({ leaveDelayMs: 5_000 });
