import type { Clock } from "../../shared/clock.js";
import type { Logger } from "../../shared/logger.js";

/** What a verifier needs from the machine. */
export interface JwtSurroundings {
  readonly clock: Pick<Clock, "now" | "monotonic">;
  readonly logger: Logger;
}
