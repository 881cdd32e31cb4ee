import type { IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import { SimurghError } from "../../shared/errors.js";
import { request as httpRequest } from "../../system/node-http.js";
import { controlPath } from "./folder.js";
import type { ControlReply, ControlRequest } from "./messages.js";

/**
 * Sends a request to the fleet with the load balancer at `port`. Rejects with the error of the fleet, with
 * `fleet_not_found`, or with `control_failed` if the fleet ends before it answers. Repeated lines of progress are skipped.
 */
export async function requestFleet(
  port: number,
  request: ControlRequest,
  onProgress: (line: string) => void = () => {},
): Promise<unknown> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const outgoing = httpRequest({ socketPath: controlPath(port), method: "POST" }, resolve);
    outgoing.on("error", (cause) => {
      const message = `no fleet runs at port ${port} for this user and TMPDIR; start one with: simurgh up --port ${port}`;
      reject(new SimurghError("fleet_not_found", message, { cause }));
    });
    outgoing.end(JSON.stringify(request));
  });

  let lastProgress = "";
  try {
    for await (const line of createInterface({ input: response })) {
      const reply: ControlReply = JSON.parse(line);
      if (!("progress" in reply)) {
        if (reply.ok) return reply.result;
        throw new SimurghError(reply.code, reply.message);
      }

      if (reply.progress !== lastProgress) onProgress(reply.progress);
      lastProgress = reply.progress;
    }
  } catch (cause) {
    if (cause instanceof SimurghError) throw cause;
  }

  throw new SimurghError("control_failed", "the fleet closed the connection");
}
