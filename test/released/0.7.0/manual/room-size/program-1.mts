import { channel } from "simurgh"; import { z } from "zod"; const rename = z.object({ id: z.uuid(), title: z.string() });

const board = channel()
  .state(() => ({ cards: {} as Record<string, { title: string }> }))
  .join()
  .action("rename", rename, (room, { id, title }) => {
    const card = room.state.cards[id]; // not cards.find(…)
    if (card) card.title = title;
  });
