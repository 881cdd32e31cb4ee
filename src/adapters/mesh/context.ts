import type { PubSubHost } from "../../cluster/pubsub-adapter.js";
import { randomText } from "../../shared/random.js";
import { machineRate, ThrottledLogger } from "../../shared/throttled-logger.js";
import type { Counters } from "./counters.js";
import { InterestSync, RemoteInterest } from "./interest-sync.js";
import type { MeshSettings } from "./options.js";
import { Turn } from "./send-queue.js";

/** State that the parts of a running mesh node share. */
export type MeshContext = ReturnType<typeof createContext>;

export function createContext(
  settings: MeshSettings,
  host: PubSubHost,
  counters: Counters,
  topics: Set<string>,
) {
  const { clock, random, logger } = host;
  const turn = new Turn(settings.defer);
  return {
    ...host,
    settings,
    /** Identifies this start of the node. */
    incarnation: randomText(random, 16, "hex"),
    log: new ThrottledLogger(logger, clock, machineRate),
    counters,
    turn,
    interest: new InterestSync(topics, turn, clock, settings.timing.interestTimeoutMs, counters),
    remote: new RemoteInterest(),
  };
}
