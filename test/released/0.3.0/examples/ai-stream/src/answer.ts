import { channel, type NodeContext, type Task } from "simurgh";
import { z } from "zod";
import { generate } from "./generate.js";

/** Each update is a write to the store, so the words of this time are saved together. */
const saveEveryMs = 100;

/** An attempt ends when the model fails, or when its node dies or stops. */
const attemptsMax = 5;

export interface Answer {
  question: string;
  text: string;
  status: "empty" | "writing" | "complete" | "stopped" | "failed";
  /** The node that has written the latest words. */
  node: string;
}

/** The channel of `answer:*`. Each topic has one question and its answer. */
export function createAnswer(node: NodeContext) {
  /** Continues after the text that is stored, which is empty in the first attempt. */
  async function write(task: Task<Answer, object>): Promise<void> {
    const { question, text, status } = task.state;
    // A node can die between its last update and the end of its task.
    if (status !== "writing") return;

    let unsaved = "";
    let savedAtMs = 0;

    async function save(next: Answer["status"]): Promise<void> {
      await task.update(({ state }) => {
        state.text += unsaved;
        state.status = next;
        state.node = node.name;
      });
      unsaved = "";
      savedAtMs = Date.now();
    }

    if (task.attempt > attemptsMax) return save("failed");

    try {
      for await (const words of generate(question, text, task.signal)) {
        unsaved += words;
        if (Date.now() - savedAtMs >= saveEveryMs) await save("writing");
      }
    } finally {
      if (task.signal.aborted) node.logger.info("generator stopped", { topic: task.topic });
    }
    await save("complete");
  }

  return channel()
    .state((): Answer => ({ question: "", text: "", status: "empty", node: "" }), { idleMs: 3_600_000 })
    .join(() => {})
    .action("ask", z.object({ question: z.string().trim().min(1).max(500) }), (room, { question }) => {
      room.state = { question, text: "", status: "writing", node: "" };
      // This aborts the task of an earlier question.
      room.start("write");
    })
    .action("stop", (room) => {
      if (room.state.status === "writing") room.state.status = "stopped";
      room.cancel("write");
    })
    .task("write", write);
}
