import { channel } from "simurgh";

export const list = channel()
  .state(() => ({ items: [] as { text: string; isDone: boolean }[] }), {
    idleMs: 86_400_000,
    version: 2,
    migrate: (old: { items: string[] }) => ({
      items: old.items.map((text) => ({ text, isDone: false })),
    }),
  })
  .join(() => {});
