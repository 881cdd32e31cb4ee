import { channel } from "simurgh";
import { z } from "zod";

export const canvas = channel<{ tip: { text: string } }>()
  .join(z.object({ color: z.string().default("grey") }), (ch, { color }) => {
    ch.afterJoin(() => ch.push("tip", { text: "Drag to draw." }));

    return { color };
  })
  .terminate((ch, reason) => console.log("left", ch.topic, reason.kind));
