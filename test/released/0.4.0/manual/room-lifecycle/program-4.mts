import { channel } from "simurgh";

const saveResult = async (_topic: string, _state: object) => {};

export const match = channel()
  .state(() => ({ score: 0 }), { idleMs: 600_000 })
  .join(() => {})
  .action("finish", (room) => {
    room.start("save");
    room.end();
  })
  .idle((room) => room.start("save"))
  .task("save", { retryMs: 86_400_000 }, (task) => saveResult(task.topic, task.state));
