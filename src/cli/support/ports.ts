import { randomInt } from "node:crypto";
import { createServer } from "node:net";
import type { Address } from "../../cluster/network.js";
import { formatHostPort } from "../../cluster/node-address.js";
import { SimurghError } from "../../shared/errors.js";

/** Why a port cannot be used, by the code of the error. With others, the machine does not have the address. */
const reasons: Readonly<Record<string, string>> = {
  EADDRINUSE: "is used by another program",
  EACCES: "needs more permissions",
  EPERM: "needs more permissions",
};

/**
 * Returns the addresses to listen on, and checks that they are free. `localhost` is both 127.0.0.1 and ::1, because clients
 * can use either. Rejects with `fleet_port_taken`.
 */
export async function listenAddresses(host: string, port: number): Promise<Address[]> {
  const addresses: Address[] = [];
  for (const candidate of host === "localhost" ? ["127.0.0.1", "::1"] : [host]) {
    const fault = await tryBind({ host: candidate, port });
    const reason = reasons[fault ?? ""];
    if (reason !== undefined) {
      const fix = "choose another port with PORT=4001 or --port 4001";
      throw new SimurghError("fleet_port_taken", `port ${port} on ${candidate} ${reason}; ${fix}`);
    }
    if (fault === undefined) addresses.push({ host: candidate, port });
  }

  if (addresses.length > 0) return addresses;
  throw new SimurghError("fleet_port_taken", `${host} is not an address of this machine; set --host`);
}

/** Whether only this machine can connect to an address. */
export function isLoopback({ host }: Address): boolean {
  return host === "::1" || host.startsWith("127.");
}

export function browserUrl(host: string, port: number): string {
  return `http://${formatHostPort({ host: ["0.0.0.0", "::"].includes(host) ? "localhost" : host, port })}`;
}

/** The address of the nodes of a fleet. Only this machine can connect to it. */
export const loopback = "127.0.0.1";

/**
 * The ports of nodes. Most systems use higher ports for outgoing connections, and could use the one of a node while it
 * restarts.
 */
const [lowest, end] = [10_240, 32_768];
const triesMax = 200;

/** Ports that a part of this fleet may be about to listen on, the oldest first. */
const reserved = new Set<number>();
const reservedMax = 1_000;

/** Keeps `freePorts` from choosing a port that the fleet is about to use. */
export function reservePort(port: number): void {
  reserved.add(port);

  const [oldest = port] = reserved;
  if (reserved.size > reservedMax) reserved.delete(oldest);
}

/** Chooses free ports, and reserves them. Another program can take one before it is used. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  for (let tries = 0; ports.length < count; tries++) {
    const port = randomInt(lowest, end);
    if (reserved.has(port)) continue;

    reservePort(port);
    const fault = await tryBind({ host: loopback, port });
    if (fault === undefined) ports.push(port);
    else if (tries > triesMax)
      throw new SimurghError("fleet_start_failed", `no free port on ${loopback}: ${fault}`);
  }
  return ports;
}

/** Listens for a moment. Resolves with the code of the error if that fails. */
export function tryBind({ host, port }: Address): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", ({ code = "unknown" }: NodeJS.ErrnoException) => resolve(code));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(undefined)));
  });
}
