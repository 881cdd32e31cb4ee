import type { Address } from "../../cluster/network.js";
import { SimurghError } from "../../shared/errors.js";
import type { Logger } from "../../shared/logger.js";
import type { Balancer } from "./balancer.js";
import { embeddedBalancer } from "./embedded/embedded-balancer.js";
import { findHaproxy } from "./haproxy/binary.js";
import { HaproxyBalancer } from "./haproxy/haproxy-balancer.js";

/** The load balancers of `simurgh up`. `auto` is HAProxy if it is installed, otherwise the embedded one. */
export type BalancerChoice = "auto" | "embedded" | "haproxy";

export interface BalancerOptions {
  readonly choice: BalancerChoice;
  readonly listen: readonly Address[];
  /** Maximum number of clients. Default: as many as the processes can hold. */
  readonly connectionsMax: number | undefined;
  /** A private folder of this fleet. */
  readonly folder: string;
  readonly logger: Logger;
}

/**
 * Creates the load balancer. `why`: the reason for the choice, for the log. Throws `balancer_start_failed` if HAProxy is
 * required and not installed.
 */
export function chooseBalancer(options: BalancerOptions): { balancer: Balancer; why: string } {
  const { choice, folder, ...common } = options;
  if (choice === "embedded") return { balancer: embeddedBalancer(common), why: "set with --balancer" };

  const found = findHaproxy(process.env.PATH ?? "");
  if (typeof found !== "string") {
    const { path: binary, version } = found;
    const balancer = new HaproxyBalancer({ ...common, binary, folder });
    return { balancer, why: `version ${version} at ${binary}` };
  }

  if (choice === "haproxy") throw new SimurghError("balancer_start_failed", found);
  return { balancer: embeddedBalancer(common), why: found };
}
