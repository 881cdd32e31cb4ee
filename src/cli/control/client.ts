import type { IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import { SimurghError } from "../../shared/errors.js";
import { request as httpRequest } from "../../system/node-http.js";
import { findAddress } from "./address.js";
import { controlPath, FOLDER_VARIABLE } from "./folder.js";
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
  const response = await send(controlPath(port), request).catch((cause: unknown) => {
    const message = `no fleet is running on port ${port} for this user and ${FOLDER_VARIABLE}; start one with: simurgh up --port ${port}`;
    throw new SimurghError("fleet_not_found", message, { cause });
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

async function send(path: string, request: ControlRequest): Promise<IncomingMessage> {
  const address = await findAddress(path);

  return new Promise((resolve, reject) => {
    const outgoing = httpRequest({ socketPath: address.socketPath, method: "POST" }, resolve);
    outgoing.on("error", reject).end(address.encode(JSON.stringify(request)));
  });
}
