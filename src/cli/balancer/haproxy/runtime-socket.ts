import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { SimurghError } from "../../../shared/errors.js";

const answerMsMax = 2_000;

/**
 * Sends commands, separated by `;`, to HAProxy's runtime socket. Rejects with `balancer_unreachable` without a complete answer
 * within 2 s.
 */
export async function ask(socketPath: string, commands: string): Promise<string> {
  const socket = connect({ path: socketPath });
  const silent = new Error(`no answer within ${answerMsMax} ms`);
  socket.setTimeout(answerMsMax, () => socket.destroy(silent));

  try {
    socket.write(`${commands}\n`);
    const answer = await text(socket);
    // An empty answer is a line break. Without it, HAProxy may not have read the commands.
    if (answer === "") throw new Error("the connection was closed");
    return answer;
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const message = `HAProxy did not answer "${commands}": ${reason}`;
    throw new SimurghError("balancer_unreachable", message, { cause });
  }
}
