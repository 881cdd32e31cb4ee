import { channel } from "simurgh";

const sendInvoice = async (_topic: string) => {};

export const order = channel()
  .state(() => ({ problem: "" }), { idleMs: 86_400_000 })
  .join(() => {})
  .action("pay", (room) => room.start("invoice"))
  .task("invoice", { retryMs: 3_600_000 }, (task) => sendInvoice(task.topic))
  .givenUp((room, { name }) => {
    room.state.problem = `${name} has failed`;
  });
