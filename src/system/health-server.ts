import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { FULL_HEADER, LOOP_SILENT_HEADER, type RelayedRequest, SERVING_HEADER } from "../cluster/health.js";
import type { Address } from "../cluster/network.js";
import { bindFailed, stackOf } from "../shared/errors.js";
import type { HttpAnswer } from "../shared/http-answer.js";
import type { Logger } from "../shared/logger.js";
import { healthThread } from "./health-thread.js";
import { whyHealthPortIsTaken } from "./workers.js";

interface NumberedRequest extends RelayedRequest {
  readonly id: number;
}

export interface HealthServerOptions {
  /** The address to listen on. Port 0 selects a free port. */
  readonly address: Address;
  readonly isReady: () => boolean;
  /** Whether the node accepts clients even if it cannot reach other nodes. */
  readonly isServing: () => boolean;
  /** Whether the node is at its limit of connections. Default: never. */
  readonly isFull?: () => boolean;
  /** Answers `/metrics`, and the paths below `/api`. */
  readonly answer: (request: RelayedRequest) => HttpAnswer | Promise<HttpAnswer>;
  readonly logger: Logger;
}

/** Answers health checks from a thread of its own, and passes other requests on to the event loop. */
export interface HealthServer {
  readonly port: number;
  /** Reports the state of the node to the thread at once. Otherwise this happens every 100 ms. */
  readonly beat: () => void;
  stop(): Promise<void>;
}

/** Milliseconds between two reports of the event loop to the thread. */
const beatMs = 100;

/** The rest of a larger body is dropped. */
const bodyBytesMax = 1_000_000;

/** How long health checks are still answered after the last report. */
const hungMsMax = 30_000;

/** Delay before the thread is restarted after a crash. */
const restartMs = 250;

/** Starts the thread. It does not keep the process alive. Rejects with `endpoint_bind_failed`. */
export async function startHealthServer(options: HealthServerOptions): Promise<HealthServer> {
  const { address, isReady, isServing, isFull = () => false, logger } = options;

  /** The time of the last report, and whether the node was ready, serving and full. */
  const report = new BigInt64Array(new SharedArrayBuffer(32));
  const beat = (): void => {
    Atomics.store(report, 0, process.hrtime.bigint());
    Atomics.store(report, 1, BigInt(isReady()));
    Atomics.store(report, 2, BigInt(isServing()));
    Atomics.store(report, 3, BigInt(isFull()));
  };

  let worker: Worker | undefined;
  let isStopped = false;

  const launch = async ({ host, port }: Address): Promise<number> => {
    const launched = new Worker(healthThread, {
      eval: true,
      // Otherwise the thread would load the modules of `--require` and NODE_OPTIONS again, such as a monitoring agent.
      execArgv: [],
      env: {},
      workerData: {
        host,
        port,
        hungMsMax,
        bodyBytesMax,
        report,
        servingHeader: SERVING_HEADER,
        fullHeader: FULL_HEADER,
        silentHeader: LOOP_SILENT_HEADER,
      },
      resourceLimits: { maxOldGenerationSizeMb: 32, maxYoungGenerationSizeMb: 4 },
    });
    worker = launched;

    // The first message is the port, or why the thread cannot listen.
    const [listening] = await once(launched, "message");
    if (typeof listening !== "number") {
      await launched.terminate();
      throw bindFailed(port, host, listening, whyHealthPortIsTaken());
    }

    launched.unref();
    launched.on("message", async (request: NumberedRequest) => {
      const answer = await answerTo(request, options);

      // Bytes can move to the thread. A text, such as a room's state, would be copied twice on its way.
      const body = new TextEncoder().encode(answer.body);
      launched.postMessage({ ...answer, body }, [body.buffer]);
    });
    launched.on("error", (error) => logger.error("health checks failed", { error: error.message }));
    launched.on("exit", () => restart({ host, port: listening }));
    return listening;
  };

  const restart = (at: Address): void => {
    const again = async (): Promise<void> => {
      if (isStopped) return;
      await launch(at).catch((error: unknown) => {
        logger.error("health checks are not answered", { error: String(error), retryMs: restartMs });
        restart(at);
      });
    };
    setTimeout(again, restartMs).unref();
  };

  beat();
  const port = await launch(address);
  const timer = setInterval(beat, beatMs).unref();

  const stop = async (): Promise<void> => {
    isStopped = true;
    clearInterval(timer);
    await worker?.terminate();
  };
  return { port, beat, stop };
}

/** The answer to a request. Never rejects. */
async function answerTo(
  { id, ...request }: NumberedRequest,
  { answer, logger }: HealthServerOptions,
): Promise<HttpAnswer & { readonly id: number }> {
  try {
    return { id, ...(await answer(request)) };
  } catch (cause) {
    logger.error("request to the health port crashed", { path: request.target, error: stackOf(cause) });
    return { id, status: 500 };
  }
}
