import { channel } from "simurgh";

const translate = async (text: string, _signal: AbortSignal) => text.toUpperCase();

export const page = channel()
  .state(() => ({ text: "hello", translation: "" }), { idleMs: 86_400_000 })
  .join(() => {})
  .action("translate", (room) => room.start("translate"))
  .task("translate", async (task) => {
    const translation = await translate(task.state.text, task.signal);

    await task.update((room) => {
      room.state.translation = translation;
    });
  });
