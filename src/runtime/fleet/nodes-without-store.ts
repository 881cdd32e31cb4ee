import type { Cancel } from "../../contracts/clock.js";
import type { PubSub } from "../delivery/pubsub.js";
import { readStatus, STATUS_TOPIC } from "./status-message.js";

/** Nodes publish their status this soon after another one has connected. */
export const STATUS_AFTER_CONNECT_MS = 100;

/** Finds the nodes whose history is not in a store, by their statuses. */
export function nodesWithoutStore(pubsub: PubSub, heardWithinMs: number) {
  return {
    answerMs: 2.5 * STATUS_AFTER_CONNECT_MS,
    heardWithinMs,
    connectedNodes: () => pubsub.nodes(),

    watch: (onHeard: (node: string, hasStore: boolean) => void): Cancel =>
      pubsub.listen(STATUS_TOPIC, ({ payload }) => {
        const status = readStatus(payload);
        if (status !== undefined) onHeard(status.name, status.storesHistory);
      }),
  };
}
