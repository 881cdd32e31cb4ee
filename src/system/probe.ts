import type { IncomingHttpHeaders } from "node:http";
import type { Address } from "../cluster/network.js";
import { request } from "./node-http.js";

/** A timeout is this many timers in a row. However long the process is blocked, that uses up only one. */
const steps = 4;

/**
 * Calls `onTimeout` after `limitMs`. Returns a function that cancels it. Time in which this process was blocked hardly
 * counts, and data that arrived meanwhile is handled first.
 */
export function startTimeout(limitMs: number, onTimeout: () => void): () => void {
  let stepsLeft = steps;
  let immediate: NodeJS.Immediate | undefined;
  const step = () => {
    stepsLeft -= 1;
    if (stepsLeft > 0) timer = setTimeout(step, limitMs / steps);
    // Node handles timers before received data, and immediates after it.
    else immediate = setImmediate(onTimeout);
  };

  let timer = setTimeout(step, limitMs / steps);
  return () => {
    clearTimeout(timer);
    clearImmediate(immediate);
  };
}

export interface ProbeAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
}

/** Why there is no response. `shortage`: this machine has no free files, memory or ports. */
export type ProbeFailure = "refused" | "shortage" | "failed";

const failures: Readonly<Record<string, ProbeFailure>> = {
  ECONNREFUSED: "refused",
  EMFILE: "shortage",
  ENFILE: "shortage",
  ENOBUFS: "shortage",
  ENOMEM: "shortage",
  EADDRNOTAVAIL: "shortage",
  EAGAIN: "shortage",
};

/** Sends `GET path` on a new connection. Never rejects. */
export function probe(
  { host, port }: Address,
  path: string,
  timeoutMs: number,
): Promise<ProbeAnswer | ProbeFailure> {
  return new Promise((resolve) => {
    const outgoing = request({ host, port, path, agent: false, headers: { connection: "close" } });
    const stopTimeout = startTimeout(timeoutMs, () => outgoing.destroy());

    outgoing.on("close", stopTimeout);
    outgoing.on("error", ({ code = "" }: NodeJS.ErrnoException) => resolve(failures[code] ?? "failed"));
    outgoing.on("response", (response) => {
      resolve({ status: response.statusCode ?? 0, headers: response.headers });
      response.resume();
    });
    outgoing.end();
  });
}
