import { fitToMemory, fullDefaultsNeed } from "../options/memory-defaults.js";
import type { NodeLimits } from "../options/node-limits.js";
import { invalid } from "../options/option-checks.js";
import { optionTables } from "../options/option-tables.js";
import { readOptions } from "../options/read-options.js";
import type { Logger } from "../shared/logger.js";
import { type BudgetNode, BufferBudget } from "./buffer-budget.js";
import { compileProxies, limitConnections } from "./connection-limiter.js";
import { LimitReports } from "./limit-reports.js";
import { MessageMemory } from "./message-memory.js";
import { PermitQueue } from "./permit-queue.js";
import { PresenceMemory } from "./presence-memory.js";
import { createWorkQueue } from "./work-queue.js";

export interface GuardOptions {
  readonly limits?: Partial<NodeLimits> | undefined;
  readonly trustedProxies?: readonly string[] | undefined;
  readonly memoryBytes?: number | undefined;
}

export type NodeGuards = ReturnType<typeof createGuards>;

/** Creates what enforces the limits of a node. Throws `endpoint_config_invalid`. */
export function createGuards(options: GuardOptions, node: BudgetNode & { readonly logger: Logger }) {
  const { clock, logger } = node;
  const reports = new LimitReports(logger);

  const read = readOptions(optionTables.nodeLimits, options.limits);
  const limits = fitToMemory(read, options.limits, fullDefaultsNeed.node, options.memoryBytes);
  if (limits.requestTimeoutMs < limits.headersTimeoutMs) {
    throw invalid("limits.requestTimeoutMs must not be less than limits.headersTimeoutMs");
  }

  return {
    limits,
    reports,
    connections: limitConnections(limits, reports, compileProxies(options.trustedProxies)),
    buffers: new BufferBudget(limits.bufferedBytesMax, node),
    messages: new MessageMemory(options.memoryBytes),
    presences: new PresenceMemory(reports, options.memoryBytes),
    handshakes: new PermitQueue("handshake", limits, clock, reports),
    joins: new PermitQueue("join", limits, clock, reports),
    /** Closes the channels of disconnected clients. Thousands may disconnect at once. */
    closings: createWorkQueue(clock),
  };
}
