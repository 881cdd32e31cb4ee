import { channel } from "simurgh";

type Events = { new_msg: { body: string; from: string } };

export const chat = channel<Events, { blocked: string[] }>()
  .join(() => {})
  .intercept("new_msg", (ch, message) => {
    if (!ch.assigns.blocked.includes(message.from)) ch.push("new_msg", message);
  });
