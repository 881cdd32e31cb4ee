import { connect } from "node:net";
import type { Clock } from "../../../shared/clock.js";
import { SimurghError } from "../../../shared/errors.js";
import { readRecord } from "../../../shared/json.js";

/**
 * Whether a NATS server accepts TLS, as its INFO line says. Rejects with `engine_unreachable`. The client library must not
 * connect to a frozen server, because it would never close the socket of the failed attempt.
 */
export function probeServer(host: string, port: number, timeoutMs: number, clock: Clock): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port });
    const cancelTimer = clock.after(timeoutMs, () => fail("no answer"));
    const release = () => {
      cancelTimer();
      socket.destroy();
    };
    const fail = (reason: string) => {
      release();
      reject(new SimurghError("engine_unreachable", `${host}:${port}: ${reason}`));
    };

    socket.on("error", (error: NodeJS.ErrnoException) => fail(error.code ?? error.message));
    socket.on("close", () => fail("closed at once"));

    let text = "";
    socket.setEncoding("latin1").on("data", (chunk: string) => {
      text += chunk;
      if (!"INFO".startsWith(text.slice(0, 4))) {
        fail("not a NATS server");
        return;
      }
      if (!text.includes("\r\n")) return;

      const info = readRecord(text.slice("INFO".length));
      release();
      resolve(info.tls_required === true || info.tls_available === true);
    });
  });
}
