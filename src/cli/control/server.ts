import { once } from "node:events";
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import type { IncomingMessage, ServerResponse } from "node:http";
import { connect, type Socket } from "node:net";
import { dirname } from "node:path";
import { buffer } from "node:stream/consumers";
import { plainMessageOf, SimurghError } from "../../shared/errors.js";
import { createServer } from "../../system/node-http.js";
import { type ControlAddress, findAddress, newAddress } from "./address.js";
import { makeFleetFolder } from "./folder.js";
import type { ControlReply, ControlRequest } from "./messages.js";

/** Further connections are closed. */
const connectionsMax = 32;
/** Interval of the checks whether the socket still exists. */
const checkMs = 5_000;

export interface ControlServer {
  close(): Promise<void>;
}

/**
 * Handles one request. `progress` sends a line of text to the client. The handler continues when the client closes the
 * connection.
 */
export type ControlHandler = (request: ControlRequest, progress: (line: string) => void) => Promise<unknown>;

/** Listens at `path`. Replaces the socket of a dead fleet. Rejects with `fleet_port_taken` if another fleet answers there. */
export async function startControl(path: string, handler: ControlHandler): Promise<ControlServer> {
  const taken = "another fleet uses this port; stop it, or choose another port with PORT=4001 or --port 4001";
  if (await isAnswered(path)) throw new SimurghError("fleet_port_taken", taken);

  const address = newAddress(path);
  const server = createServer((request, response) => void answer(request, response, address, handler));
  server.maxConnections = connectionsMax;

  const bind = async () => {
    await makeFleetFolder(dirname(path));
    await rm(path, { force: true });
    await once(server.listen(address.socketPath), "listening").catch((cause: Error) => {
      throw new SimurghError("control_failed", `cannot listen at ${path}: ${cause.message}`, { cause });
    });
    await address.publish();
  };
  await bind();
  // An error of one connection. Its client sees that it was closed.
  server.on("error", () => {});

  const checks = setInterval(() => {
    if (existsSync(path)) return;

    // The system may delete old temporary files. If `bind` fails, the next check retries.
    server.close();
    bind().catch(() => {});
  }, checkMs).unref();

  return {
    close: () => {
      clearInterval(checks);
      return new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      });
    },
  };
}

async function isAnswered(path: string): Promise<boolean> {
  let socket: Socket | undefined;

  try {
    socket = connect({ path: (await findAddress(path)).socketPath });
    await once(socket, "connect");
    return true;
  } catch (error) {
    // EAGAIN: too many connections wait. The fleet is busy, not dead.
    return error instanceof Error && "code" in error && error.code === "EAGAIN";
  } finally {
    socket?.destroy();
  }
}

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  address: ControlAddress,
  handler: ControlHandler,
): Promise<void> {
  const write = (reply: ControlReply) => void response.write(`${JSON.stringify(reply)}\n`);

  try {
    // It is from a command of this user, so it needs no validation.
    const asked: ControlRequest = JSON.parse(address.decode(await buffer(request)));
    write({ ok: true, result: await handler(asked, (progress) => write({ progress })) });
  } catch (error) {
    const fault = error instanceof SimurghError ? error : new SimurghError("control_failed", String(error));
    write({ ok: false, code: fault.code, message: plainMessageOf(fault) });
  }
  response.end();
}
